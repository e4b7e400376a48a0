// A turn is the time in which a node may be drained or restarted. This file builds the parameters that tell the steps `begin-turn` and
// `end-turn` the user's rules from `kubernetes.rollout`. The run and the CLI share it.
import { nodesForPods } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { userCommands } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";

type Rollout = Spec["kubernetes"]["rollout"];

/** The rules for when a turn may begin, and when it has ended. The steps get them in JSON, without those that have their defaults. */
export interface TurnRules extends Pick<
  Rollout,
  "readySeconds" | "mayInterrupt" | "mayLoseVolumes" | "emergency"
> {
  /** Whether no other node could take the pods. An interruption is then only reported, and does not stop the turn. */
  readonly alone?: boolean | undefined;
}

/** Returns the rules of a stack file. With `isRemoval`, they are for a node that has left the stack file, and so is not counted in it. */
export function turnRulesOf(spec: Spec, isRemoval = false): TurnRules {
  const { readySeconds, mayInterrupt, mayLoseVolumes, emergency } = spec.kubernetes.rollout;
  // The node whose turn it is does not count. A node that is removed is not in the stack file anyway.
  const otherNodes = nodesForPods(spec).length - (isRemoval ? 0 : 1);
  const alone = otherNodes <= 0 ? true : undefined;
  return { readySeconds, mayInterrupt, mayLoseVolumes, emergency, alone };
}

/** Builds the parameter `RULES`, which is left out if all rules have their defaults. */
export function rulesParameter(rules: TurnRules): { readonly RULES?: string } {
  const text = JSON.stringify(rules);
  return text === "{}" ? {} : { RULES: text };
}

/** Whether the output of `begin-turn` says that `end-turn` has something to do. */
export function hasBegun(printed: string): "yes" | "no" {
  return /^begun$/m.test(printed) ? "yes" : "no";
}

/** Builds the parameters with the user's commands for the beginning and the end of a turn. */
export function userCommandsOf({
  beforeNode = [],
  afterNode = [],
}: Rollout): ValuesOf<typeof userCommands> {
  const linesOf = (commands: readonly object[]): string | undefined =>
    commands.map((command) => JSON.stringify(command)).join("\n") || undefined;
  return { BEFORE_NODE: linesOf(beforeNode), AFTER_NODE: linesOf(afterNode) };
}
