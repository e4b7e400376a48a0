import { servedKinds } from "../../../config/facts/servedKinds";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { StackState } from "../../state/state";
import type { Values } from "../../steps/steps";

/** Builds the parameters of the step `check-rollback`, for the run and for `kubeadm-ha plan --live`. */
export function rollbackCheckParameters(state: StackState, spec: Spec): Values<"check-rollback"> {
  const { version, rollback } = spec.kubernetes;
  const inMaintenance = nodesOf(spec).flatMap(({ name, maintenance }) => (maintenance ? name : []));
  const reachable = state.hosts
    .map(({ name }) => name)
    .filter((name) => !inMaintenance.includes(name));
  return {
    KUBERNETES_VERSION: version,
    API_SERVERS: spec.controlPlanes.map(({ address }) => address).join(" "),
    // The check takes every other built-in kind for lost. So an API that kubeadm-ha does not know stops the run instead of passing.
    SERVED_KINDS: servedKinds(version).join(" "),
    OWN_NODES: reachable.sort().join(" "),
    ACCEPTED: rollback?.accept.join(" "),
  };
}
