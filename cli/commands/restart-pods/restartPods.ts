import { formatList } from "../../../components/plan/words";
import type { Spec } from "../../../config/schema/spec";
import { isNode, maintainedHostsOf } from "../../shared/hosts/maintainedHosts";
import type { NodeTurns } from "../../shared/turns/nodeTurns";
import type { TurnPreview } from "../../shared/turns/preview";

type Turns = Pick<NodeTurns, "begin" | "end" | "preview" | "unfinished">;

/** Asks which pods have an old key on the nodes that are not in maintenance. @throws Failure */
export function previewRestarts(spec: Spec, turns: Turns): Promise<TurnPreview> {
  const nodes = maintainedHostsOf(spec).filter(isNode);
  return turns.preview({ turns: nodes.map(({ name }) => ({ nodes: [name], kind: "pods" })) });
}

/**
 * Gives each node that has such pods a turn. The pods that are left say where the next call continues.
 *
 * @throws Failure at the first node whose pods cannot be restarted.
 */
export async function restartPods(
  spec: Spec,
  turns: Turns,
  print: (line: string) => void,
): Promise<void> {
  for (const node of await turns.unfinished()) {
    print(`${node}: an earlier call was interrupted here`);
    await turns.end(node, "pods");
  }
  for (const { nodes, applications } of (await previewRestarts(spec, turns)).turns) {
    const [node = ""] = nodes;
    const due = applications.flatMap((one) => (one.effect === "stays" ? [] : one.application));
    if (due.length === 0) continue;
    print(`${node}: restarting the pods of ${formatList(due, 10)}`);
    await turns.end(node, "pods", await turns.begin(node, "pods"));
  }
  const left = (await previewRestarts(spec, turns)).turns
    .flatMap(({ applications }) => applications)
    .map(({ kind, application }) => `the ${kind} ${application}`);
  print(
    left.length === 0
      ? "no pod depends on an old key"
      : `warning: these still have pods that may depend on an old key: ${formatList([...new Set(left)], 20)}\n  fix: let them finish, or create them again yourself, if they call the Kubernetes API`,
  );
}
