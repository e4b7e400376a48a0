// Wraps the work of `kubeadm-ha convert` on one node in a turn. Before the work, the node is drained. If the work only restarts services,
// the node's pods are checked instead. After the work, the node takes pods again, and we wait for its applications. Turns never overlap.
import { warningsIn } from "../../../components/programs/warnings";
import { rulesParameter } from "../../../components/render/turns/rules";
import { valueAt } from "../../../config/common/tree";
import { withProgress } from "../../shared/terminal/progress";
import { withOverrides } from "../../shared/turns/options";
import type { ReachedNode } from "./cluster";
import type { ConvertOptions } from "./options";
import type { ConversionPlan } from "./plan";

/** The turns of the nodes that are converted. */
export interface ConversionTurns {
  /** Begins a node's turn, does the work, and ends the turn. @param what the progress text, such as "converting". @throws Failure */
  take(node: ReachedNode, kind: Kind, what: string, work: () => Promise<string>): Promise<void>;
  /** Only ends a turn: lets the node take pods again, and waits for its applications. `take` does this itself. @throws Failure */
  end(node: ReachedNode, kind: Kind): Promise<void>;
}

/** A turn either drains the node, or leaves its pods there while services restart. */
type Kind = "drain" | "restart";

/** Sets up the turns. A turn's rules say what it may interrupt. There is no stack file yet, so they come from the command's options. */
export function turnsOf(
  { nodes, controlPlanes }: ConversionPlan,
  options: ConvertOptions,
  say: (line: string) => void,
): ConversionTurns {
  // If pods have no other node to go to, the rule `alone` lets a turn go on although it interrupts an application.
  const alone = nodes.filter(takesPods).length <= 1 ? true : undefined;
  const rules = rulesParameter(withOverrides({ alone }, options));
  const addresses = (servers: readonly ReachedNode[]): string =>
    servers.map(({ address }) => address).join(" ");
  const otherControlPlanes = ({ name }: ReachedNode): ReachedNode[] =>
    controlPlanes.filter((controlPlane) => controlPlane.name !== name);
  // Another control plane node runs the turn's steps if possible, because after an interruption the node's own API server may be down.
  const stepRunnerFor = (node: ReachedNode): ReachedNode["run"] =>
    (otherControlPlanes(node)[0] ?? node).run;
  // Each step waits until the API servers in API_SERVERS are ready: `end-conversion-turn` for all of them, and `begin-conversion-turn` only
  // for those of the other nodes.
  const endTurn: ConversionTurns["end"] = async (node, kind) => {
    const turn = { NODE: node.name, KIND: kind, ...rules, API_SERVERS: addresses(controlPlanes) };
    await withProgress(`${node.name}: returning`, stepRunnerFor(node)("end-conversion-turn", turn));
  };
  const takeTurn: ConversionTurns["take"] = async (node, kind, what, work) => {
    const turn = {
      NODE: node.name,
      KIND: kind,
      ...rules,
      API_SERVERS: addresses(otherControlPlanes(node)),
    };
    const printed = await withProgress(
      `${node.name}: ${kind === "drain" ? "draining" : "looking at its pods"}`,
      stepRunnerFor(node)("begin-conversion-turn", {
        ...turn,
        DRAIN_SECONDS: String(options.drainSeconds),
      }),
    );
    for (const warning of warningsIn(printed)) say(`warning: ${warning}`);
    await withProgress(`${node.name}: ${what}`, work());
    await endTurn(node, kind);
  };
  return { take: takeTurn, end: endTurn };
}

/** Whether ordinary pods can run on a node. Kubernetes' own taints do not count, because they come and go with the node's state. */
function takesPods({ node }: ReachedNode): boolean {
  const taints = (valueAt(node, "spec.taints") ?? []) as { key: string; effect: string }[];
  return taints.every(
    ({ key, effect }) => effect === "PreferNoSchedule" || key.startsWith("node.kubernetes.io/"),
  );
}
