// What the steps of a turn are told of `kubernetes.rollout`. The run and the commands share it.
import { nodesForPods } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { userCommands } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";

type Rollout = Spec["kubernetes"]["rollout"];

/** What decides whether a turn may begin, and when it has ended. The steps get it in JSON, without what has its default. */
export interface TurnRules extends Pick<
  Rollout,
  "readySeconds" | "mayInterrupt" | "mayLoseVolumes" | "emergency"
> {
  /** No other node could take the pods, so an interruption is only a notice. */
  readonly alone?: boolean | undefined;
}

/** @param isRemoval the node that has the turn is no longer in the stack file. */
export function rulesOf(spec: Spec, isRemoval = false): TurnRules {
  const { readySeconds, mayInterrupt, mayLoseVolumes, emergency } = spec.kubernetes.rollout;
  const alone = nodesForPods(spec).length <= (isRemoval ? 0 : 1) || undefined;
  return { readySeconds, mayInterrupt, mayLoseVolumes, emergency, alone };
}

/** The parameter `RULES`, which is left out if all rules have their defaults. */
export function rulesParameter(rules: TurnRules): { readonly RULES?: string } {
  const text = JSON.stringify(rules);
  return text === "{}" ? {} : { RULES: text };
}

/** Whether the output of `begin-turn` says that `end-turn` has something to do. */
export function hasBegun(printed: string): "yes" | "no" {
  return /^begun$/m.test(printed) ? "yes" : "no";
}

/** The user's commands for the beginning and the end of a turn, as the steps get them. */
export function userCommandsOf({
  beforeNode = [],
  afterNode = [],
}: Rollout): ValuesOf<typeof userCommands> {
  const linesOf = (commands: readonly object[]): string | undefined =>
    commands.map((command) => JSON.stringify(command)).join("\n") || undefined;
  return { BEFORE_NODE: linesOf(beforeNode), AFTER_NODE: linesOf(afterNode) };
}
