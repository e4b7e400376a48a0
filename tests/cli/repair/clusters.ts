// The clusters that the tests of `kubeadm-ha repair` use, and what their hosts print.
import type { ClusterState } from "../../../cli/shared/project/state";
import type { State } from "../../support/plans";
import { agent, stackFile } from "../../support/stackFile";

/** cp1, cp2 and cp3 have stacked etcd and the load balancers. w1 has a label. */
export const stacked: any = stackFile(
  { workers: 2 },
  {
    ...agent,
    loadBalancer: { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp: "192.168.1.9" },
  },
);
stacked.workers[0].labels = { disk: "ssd" };

/** lb1, lb2, etcd1, etcd2, etcd3, cp1 and w1. */
export const external: any = stackFile(
  { controlPlanes: 1, workers: 1, balancers: 2, virtualIp: true, etcd: 3 },
  agent,
);

/** A state as commands read it. */
export function clusterStateOf(state: State): ClusterState {
  const resources = Object.entries(state).map(([name, outputs]) => ({
    urn: "",
    type: name.startsWith("run-") ? "kubeadm-ha:index:Run" : "command:remote:Command",
    name: `prod-${name}`,
    inputs: outputs,
    outputs,
  }));
  return { component: "prod", resources };
}

/** What the step `diagnose` prints for causes such as `etcd damaged`. */
export function findings(...causes: readonly string[]): string {
  return causes.map((cause) => `${cause.replace(" ", "\t")}\t${cause}\t\n`).join("");
}

/** What the step `drift` prints for a difference, which is given as `BASELINE KIND NAME EXPECTED FOUND`. */
export function difference(words: string): string {
  const [baseline, ...columns] = words.split(" ");
  return `baseline\t${baseline}\ndiffers\t${columns.join("\t")}\n`;
}
