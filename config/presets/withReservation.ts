import { valueAt } from "../common/tree";
import { nodesOf } from "../facts/topology";
import type { Spec } from "../schema/spec";

/** The least memory, in MiB, that pods leave to the rest of a node: the kernel, the kubelet, containerd and its shims, and SSH. */
export const leastReservedMib = 384;

/** Gives the kubelets {@link leastReservedMib} as `systemReserved`, unless the user has decided on the reservation. */
export function withReservation<S extends Spec>(spec: S): S {
  if (hasUsersReservation(spec)) return spec;
  const { kubernetes } = spec;
  const systemReserved = { memory: `${leastReservedMib}Mi` };
  return {
    ...spec,
    kubernetes: { ...kubernetes, kubelet: { systemReserved, ...kubernetes.kubelet } },
  };
}

function hasUsersReservation(spec: Spec): boolean {
  const { kubelet, kubeletArguments } = spec.kubernetes;
  // With the static memory manager, a kubelet only starts if `reservedMemory` is the sum of its reservations.
  const hasFixedSum = [spec.kubernetes, ...nodesOf(spec)].some(
    (settings) =>
      valueAt(settings, "kubelet.reservedMemory") !== undefined ||
      valueAt(settings, "kubeletArguments.reserved-memory") !== undefined,
  );
  return (
    hasFixedSum ||
    "systemReserved" in kubelet ||
    valueAt(kubelet, "kubeReserved.memory") !== undefined ||
    "system-reserved" in kubeletArguments ||
    "kube-reserved" in kubeletArguments
  );
}
