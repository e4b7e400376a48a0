import { warningsIn } from "../../../components/programs/warnings";
import { rulesParameter } from "../../../components/render/turns/rules";
import { valueAt } from "../../../config/common/tree";
import { withProgress } from "../../shared/terminal/progress";
import { withOverrides } from "../../shared/turns/options";
import type { ReachedNode } from "./cluster";
import type { ConvertOptions } from "./options";
import type { Plan } from "./plan";

/** The turns of the nodes that are converted. */
export interface ConversionTurns {
  /** Does some work in the turn of a node. @param what the work, in words. @throws Failure */
  take(node: ReachedNode, kind: Kind, what: string, work: () => Promise<string>): Promise<void>;
  /** Lets a node take pods again, and waits for its applications. @throws Failure */
  end(node: ReachedNode, kind: Kind): Promise<void>;
}

type Kind = "drain" | "restart";

/** The turns of a cluster that has no stack file. */
export function turnsOf(
  { nodes, controlPlanes }: Plan,
  options: ConvertOptions,
  say: (line: string) => void,
): ConversionTurns {
  const alone = nodes.filter(takesPods).length <= 1 || undefined;
  const rules = rulesParameter(withOverrides({ alone }, options));
  const addresses = (some: readonly ReachedNode[]): string =>
    some.map(({ address }) => address).join(" ");
  const othersOf = ({ name }: ReachedNode): ReachedNode[] =>
    controlPlanes.filter((controlPlane) => controlPlane.name !== name);
  // After an interruption, the node's own API server may be down.
  const runFor = (node: ReachedNode): ReachedNode["run"] => (othersOf(node)[0] ?? node).run;
  const end: ConversionTurns["end"] = async (node, KIND) => {
    const turn = { NODE: node.name, KIND, ...rules, API_SERVERS: addresses(controlPlanes) };
    await withProgress(`${node.name}: returning`, runFor(node)("end-conversion-turn", turn));
  };
  const take: ConversionTurns["take"] = async (node, KIND, what, work) => {
    const turn = { NODE: node.name, KIND, ...rules, API_SERVERS: addresses(othersOf(node)) };
    const printed = await withProgress(
      `${node.name}: ${KIND === "drain" ? "draining" : "looking at its pods"}`,
      runFor(node)("begin-conversion-turn", {
        ...turn,
        DRAIN_SECONDS: String(options.drainSeconds),
      }),
    );
    for (const warning of warningsIn(printed)) say(`warning: ${warning}`);
    await withProgress(`${node.name}: ${what}`, work());
    await end(node, KIND);
  };
  return { take, end };
}

/** Kubernetes' own taints come and go with a node's state. */
function takesPods({ node }: ReachedNode): boolean {
  const taints = (valueAt(node, "spec.taints") ?? []) as { key: string; effect: string }[];
  return taints.every(
    ({ key, effect }) => effect === "PreferNoSchedule" || key.startsWith("node.kubernetes.io/"),
  );
}
