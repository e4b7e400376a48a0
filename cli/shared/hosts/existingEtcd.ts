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
 * @param name the host that is about to go out of service, or has come back.
 * @param action `restart` checks that etcd can stand a restart of the host. `fault` checks, before a drill, that etcd has a quorum without
 *   the host. `return` waits until the host's member serves again.
 * @throws Failure if the check fails, or if the member does not serve again.
 */
export async function guardExistingEtcd(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  name: string,
  action: Values<"guard-existing-etcd">["ACTION"],
): Promise<void> {
  const { ETCD_ENDPOINTS, ETCD_PREFIX } = existingEtcdParameters(spec);
  // These parameters are only set for an existing etcd.
  if (ETCD_ENDPOINTS === undefined || ETCD_PREFIX === undefined) return;
  const guarded = hostsOf(spec).find((host) => host.name === name);
  if (guarded === undefined) throw new Error(`the stack has no host ${name}`);
  // Only control plane nodes can log in to etcd. The check runs on the guarded host if it is such a node, and otherwise on the first one.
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
