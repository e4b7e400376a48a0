import { warningsIn } from "../../components/steps/warnings";
import { rulesParameter } from "../../components/turns/rules";
import { valueAt } from "../../config/schema/fragments/tree";
import { withProgress } from "../progress";
import { withOverrides } from "../turns/options";
import type { ReachedNode } from "./cluster";
import type { ConvertOptions } from "./options";
import type { Plan } from "./plan";

/** Does some work in the turn of a node. @param what the work, in words. @throws Failure */
export type InTurn = (
  node: ReachedNode,
  kind: "drain" | "restart",
  what: string,
  work: () => Promise<string>,
) => Promise<void>;

/** The turns of a cluster that has no stack file. */
export function turnsOf(
  { nodes, controlPlanes }: Plan,
  options: ConvertOptions,
  say: (line: string) => void,
): InTurn {
  const alone = nodes.filter(takesPods).length <= 1 || undefined;
  const rules = rulesParameter(withOverrides({ alone }, options));
  const addresses = (some: readonly ReachedNode[]): string =>
    some.map(({ address }) => address).join(" ");
  return async (node, KIND, what, work) => {
    const { name: NODE } = node;
    const others = controlPlanes.filter(({ name }) => name !== NODE);
    // After an interruption, the node's own API server may be down.
    const { run } = others[0] ?? node;
    const turn = { NODE, KIND, ...rules };
    const DRAIN_SECONDS = String(options.drainSeconds);
    const printed = await withProgress(
      `${NODE}: ${KIND === "drain" ? "draining" : "looking at its pods"}`,
      run("drain-node", { ...turn, API_SERVERS: addresses(others), DRAIN_SECONDS }),
    );
    for (const warning of warningsIn(printed)) say(`warning: ${warning}`);
    await withProgress(`${NODE}: ${what}`, work());
    await withProgress(
      `${NODE}: returning`,
      run("return-node", { ...turn, API_SERVERS: addresses(controlPlanes) }),
    );
  };
}

/** Kubernetes' own taints come and go with a node's state. */
function takesPods({ node }: ReachedNode): boolean {
  const taints = (valueAt(node, "spec.taints") ?? []) as { key: string; effect: string }[];
  return taints.every(
    ({ key, effect }) => effect === "PreferNoSchedule" || key.startsWith("node.kubernetes.io/"),
  );
}
