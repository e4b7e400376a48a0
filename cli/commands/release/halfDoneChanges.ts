// A check of `kubeadm-ha release`, which hands a cluster over to plain kubeadm. `pulumi up` changes keys, and moves the API's endpoint, on
// one host after the other. If it stops between two hosts, no host knows that the change is unfinished. So this check reads Pulumi's state.
import type { CommandName } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import { appliedIn, type ClusterState } from "../../shared/project/state";

/**
 * Refuses to release a cluster in the middle of a change of keys or a move of its endpoint. kubeadm can finish neither.
 *
 * @throws Failure with the way to finish the change.
 */
export function refuseHalfDoneChange(cluster: ClusterState): void {
  const state = appliedIn(cluster);
  // A resource's name begins with that of the cluster's component: `cluster-w1-use-endpoint` is the step `w1-use-endpoint`.
  const steps = cluster.resources.map(
    ({ name }) => name.slice(cluster.component.length + 1) as CommandName,
  );
  const counterOf = (step: CommandName, name: Counter): number =>
    Number(state.applied(step)?.[name] ?? 0);
  const highest = (name: Counter): number =>
    steps.reduce((most, step) => Math.max(most, counterOf(step, name)), 0);

  // The changes of keys are numbered, and their steps get the number as the parameter KEYS_STAGE. `keys-changed` is the last step of a
  // change. If another step has a higher number, a change has begun and not ended.
  if (highest("KEYS_STAGE") > counterOf("keys-changed", "KEYS_STAGE")) {
    refuse("a change of keys has not reached all hosts", "finish it with `pulumi up`");
  }
  // A rotation takes three runs: the hosts first `trust` the new keys, then `switch` to them, and then `drop` the old ones.
  const phase = state.applied("keys-changed")?.PHASE;
  if (phase === "trust" || phase === "switch") {
    refuse(
      `a key rotation is in the phase ${phase}, so the hosts have old and new keys`,
      "go on to the phase drop, or call the rotation off (kubeadm-ha/docs/operate/replacing-keys.md)",
    );
  }
  // The moves are numbered in the parameter MOVE. Each node moves in its step `use-endpoint`, and `leave-endpoint` ends the move. The
  // nodes' steps are checked too, because a worker that was in maintenance moves in a later run than the others.
  const nodeSteps = steps.filter((step) => step.endsWith("-use-endpoint"));
  const latestMove = highest("MOVE");
  const lagsBehind = (step: CommandName): boolean => counterOf(step, "MOVE") < latestMove;
  if (lagsBehind("leave-endpoint") || nodeSteps.some(lagsBehind)) {
    refuse("a move of the endpoint has not ended", "finish it with `pulumi up`");
  }
}

/** The parameters that count the changes of keys and the moves of the endpoint. */
type Counter = "KEYS_STAGE" | "MOVE";

function refuse(problem: string, fix: string): never {
  throw new Failure(`${problem}; nothing was changed`, {
    fix: `${fix}, then run \`kubeadm-ha release\` again`,
  });
}
