import { reserved } from "../../../../lab/stack";
import { serverStates } from "../cluster/haproxy";
import { checkNode } from "../cluster/kubelet";
import { nodes } from "../cluster/nodes";
import { eventually } from "../eventually";
import type { Edit } from "./stackFile";
import { suite } from "./suites";

/** The stack of three machines that are control planes, load balancers and workers. */
export const three = suite("three");
export const machines = ["cp1", "cp2", "cp3"];
/** Lower than the machines' addresses: a program that uses a host's lowest address by mistake would use this one. */
export const virtualIp = "198.18.16.9";

/** The lab's stack file without separate load balancers and workers, like examples/Pulumi.three-machines.yaml, with monitoring. */
export const threeMachines: Edit = ({ config }) => {
  const balancer = { hosts: [], onControlPlanes: true, port: 8443, virtualIp };
  Object.assign(config["kubeadm-ha:loadBalancer"], balancer);
  for (const entry of config["kubeadm-ha:controlPlanes"]) entry["schedulable"] = true;
  config["kubeadm-ha:workers"] = [];
  config["kubeadm-ha:monitoring"] = { scrapers: [reserved.gateway] };
};

/** Waits until every machine works in all its roles. @param on the control plane that is asked. */
export async function allRolesWork(on = "cp1"): Promise<void> {
  await eventually(180, async () => {
    const found = await nodes(three, on);
    await Promise.all(machines.map((name) => checkNode(three, name, found.get(name))));
    for (const balancer of machines) {
      const states = await serverStates(three, balancer);
      expect(machines.map((name) => states.get(name))).toEqual(machines.map(() => "UP"));
    }
  });
}

/** Replaces the hosts by new machines that imitate Ubuntu. The scenario must end with {@link removeUbuntuMachines}. */
export async function ubuntuMachines(): Promise<void> {
  three.writeMachines({ default: { system: "ubuntu-like" } });
  await three.freshHosts();
}

/** Other scenarios expect Debian. `KUBEADM_HA_KEEP=1` keeps the hosts for inspection. */
export async function removeUbuntuMachines(): Promise<void> {
  if (process.env["KUBEADM_HA_KEEP"] === "1") return;
  await three.removeHosts();
  three.writeMachines();
}
