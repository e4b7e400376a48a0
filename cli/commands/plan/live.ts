// What the running cluster says about a plan.
import type { WrittenPlan } from "../../../components/plan/rollout";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { previewTurns } from "../../shared/turns/nodeTurns";
import { previewLines, type TurnPreview } from "../../shared/turns/preview";

/** Lets the cluster judge the turns and the removals of a plan. It contacts no host if the plan has none. @throws Failure */
export async function askCluster(
  { component, rollout }: WrittenPlan["run"],
  options: StackOptions,
): Promise<TurnPreview> {
  const { leaving, lost, joining, rules } = rollout;
  const nothing: TurnPreview = { turns: [], volumes: [], unfinished: [] };
  if (rollout.turns.length + leaving.length + lost.length === 0) return nothing;
  const stack = await readStack({ ...options, cluster: component });
  const [{ spec }, hosts] = [stack.settings, new StackHosts(stack)];
  // Several steps may restart the same kubelet.
  const turns = new Map(
    rollout.turns.map(({ node, kind, kubelet }) => [
      JSON.stringify([node, kind, kubelet]),
      { nodes: [node], kind, kubelet },
    ]),
  );
  const updates =
    turns.size === 0
      ? nothing
      : await previewTurns(spec, hosts, { turns: [...turns.values()] }, rules.turns);
  if (leaving.length + lost.length === 0) return updates;
  const removal = leaving.length === 0 ? [] : [{ nodes: leaving, kind: "remove" } as const];
  const question = { turns: removal, leaving, lost, joining };
  const removals = await previewTurns(spec, hosts, question, rules.removal);
  return { ...removals, turns: [...updates.turns, ...removals.turns] };
}

/** The answer in words. */
export function liveLines(preview: TurnPreview): string[] {
  return previewLines(
    preview,
    (names) => `set kubernetes.rollout.mayInterrupt: [${names.join(", ")}]`,
  );
}
