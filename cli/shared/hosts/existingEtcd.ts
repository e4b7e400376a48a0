// Checks for clusters with `etcd.topology: existing`, where the user runs etcd and kubeadm-ha only connects to it.
import { existingEtcdParameters } from "../../../components/render/etcd/existingEtcd";
import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import { firstControlPlaneOf, hostsOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { StackHosts } from "./stackHosts";

/**
 * Refuses a command that needs to log in to etcd's hosts, if the user manages etcd.
 *
 * @param limitation what kubeadm-ha therefore does not do, such as `makes no backups of it`.
 * @throws Failure
 */
export function refuseExistingEtcd(
  { etcd }: Pick<Spec, "etcd">,
  limitation: string,
  fix: string,
): void {
  if (etcd.topology !== "existing") return;
  throw new Failure(
    `you manage this cluster's etcd (etcd.topology: existing), so kubeadm-ha ${limitation}`,
    fix,
  );
}

/**
 * Protects the quorum of an existing etcd, whose members may run on any host of the stack. With another topology this does nothing.
 *
 * @param name the host that is about to restart, is about to get a fault in a drill, or has come back.
 * @throws Failure if etcd cannot do without that host, or if its member does not serve again.
 */
export async function guardExistingEtcd(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  name: string,
  action: Values<"guard-existing-etcd">["ACTION"],
): Promise<void> {
  const { ETCD_ENDPOINTS, ETCD_PREFIX } = existingEtcdParameters(spec);
  if (ETCD_ENDPOINTS === undefined || ETCD_PREFIX === undefined) return;
  const guarded = hostsOf(spec).find((host) => host.name === name);
  if (guarded === undefined) throw new Error(`the stack has no host ${name}`);
  // The check runs on a control plane node: on the host itself if it is one, and otherwise on the first.
  const controlPlane =
    spec.controlPlanes.find((host) => host.name === name) ?? firstControlPlaneOf(spec);
  await hosts.run(controlPlane.name, "guard-existing-etcd", {
    ACTION: action,
    GUARDED_NAME: name,
    GUARDED_ADDRESS: guarded.address,
    ETCD_ENDPOINTS,
    ETCD_PREFIX,
  });
}
