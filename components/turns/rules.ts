// What the steps of a turn are told of `kubernetes.rollout`. The run and the commands share it.
import { nodesForPods } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";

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

/** The parameter with the user's commands for the beginning of a turn. */
export function beforeParameter({ beforeNode = [] }: Rollout): { readonly BEFORE_NODE?: string } {
  return beforeNode.length === 0 ? {} : { BEFORE_NODE: commandLines(beforeNode) };
}

/** The parameter with the user's commands for the end of a turn. */
export function afterParameter({ afterNode = [] }: Rollout): { readonly AFTER_NODE?: string } {
  return afterNode.length === 0 ? {} : { AFTER_NODE: commandLines(afterNode) };
}

function commandLines(commands: readonly object[]): string {
  return commands.map((command) => JSON.stringify(command)).join("\n");
}

/** Whether the output of `begin-turn` says that `end-turn` has something to do. */
export function hasBegun(printed: string): "yes" | "no" {
  return /^begun$/m.test(printed) ? "yes" : "no";
}
