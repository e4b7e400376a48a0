// Builds the parameters that tell the steps `begin-turn` and `end-turn` the user's rules from `kubernetes.rollout`. Both `pulumi up` and
// the CLI use it.
import { nodesForPods } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { userCommands } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";

type Rollout = Spec["kubernetes"]["rollout"];

/**
 * The rules for when a turn may begin, and when it has ended. The fields from `Rollout` are the user's settings of the same names.
 * The steps get the rules in JSON. A rule that is not set is `undefined`, and so is left out.
 */
export interface TurnRules extends Pick<
  Rollout,
  "readySeconds" | "mayInterrupt" | "mayLoseVolumes" | "emergency"
> {
  /** Whether no other node could take the pods. That an application goes down is then only reported, and does not stop the turn. */
  readonly alone?: boolean | undefined;
}

/** Returns the rules for a node's turn. `isRemoval` says that the node has left the stack file, and is being removed. */
export function turnRulesOf(spec: Spec, { isRemoval = false } = {}): TurnRules {
  const { readySeconds, mayInterrupt, mayLoseVolumes, emergency } = spec.kubernetes.rollout;
  // A node that is being removed is no longer among the stack file's nodes.
  const otherNodes = nodesForPods(spec).length - (isRemoval ? 0 : 1);
  const alone = otherNodes <= 0 ? true : undefined;
  return { readySeconds, mayInterrupt, mayLoseVolumes, emergency, alone };
}

/** Builds the parameter `RULES`, which is left out if all rules have their defaults. */
export function rulesParameter(rules: TurnRules): { readonly RULES?: string } {
  const text = JSON.stringify(rules);
  return text === "{}" ? {} : { RULES: text };
}

/** Reads from the output of `begin-turn` whether that step has begun a turn. The result is the parameter `TURN_BEGUN` of `end-turn`. */
export function hasBegun(printed: string): "yes" | "no" {
  return /^begun$/m.test(printed) ? "yes" : "no";
}

/** Builds the parameters with the user's commands for the beginning and the end of a turn. Each command is a line of JSON. */
export function userCommandsOf({
  beforeNode = [],
  afterNode = [],
}: Rollout): ValuesOf<typeof userCommands> {
  const linesOf = (commands: readonly object[]): string | undefined =>
    commands.map((command) => JSON.stringify(command)).join("\n") || undefined;
  return { BEFORE_NODE: linesOf(beforeNode), AFTER_NODE: linesOf(afterNode) };
}
