import { servedKinds } from "../../../config/facts/servedKinds";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { StackState } from "../../state/state";
import type { Values } from "../../steps/steps";

/**
 * Builds the parameters of the step `check-rollback`, which checks that the cluster can go back to the previous minor version of
 * Kubernetes. The run and `kubeadm-ha plan --live` both use them.
 */
export function rollbackCheckParameters(state: StackState, spec: Spec): Values<"check-rollback"> {
  const { version, rollback } = spec.kubernetes;
  const inMaintenance = nodesOf(spec).flatMap(({ name, maintenance }) => (maintenance ? name : []));
  // The run rolls back or removes its "own" nodes, and the step reports any other Node with a newer kubelet. The names come from the state,
  // because a leaving host is not in the stack file.
  const ownNodes = state.hosts
    .map(({ name }) => name)
    .filter((name) => !inMaintenance.includes(name));
  return {
    KUBERNETES_VERSION: version,
    API_SERVERS: spec.controlPlanes.map(({ address }) => address).join(" "),
    // These are the kinds that the older version serves. The check assumes that objects of any other built-in kind would be lost, so an API
    // that kubeadm-ha does not know stops the run instead of passing.
    SERVED_KINDS: servedKinds(version).join(" "),
    OWN_NODES: ownNodes.sort().join(" "),
    // These objects or whole kinds do not stop the rollback, such as "DeviceClass/gpu ResourceSlice".
    ACCEPTED: rollback?.accept.join(" "),
  };
}
