// What `kubeadm-ha plan --live` adds to a plan: the answers of the running cluster and of its hosts. A "turn" is the time in which a run
// takes a node out of service, as for a drain or a restart of its kubelet.
import type { Plan } from "../../../components/plan/plan";
import type { Rollout, WrittenPlan } from "../../../components/plan/rollout";
import type { Spec } from "../../../config/schema/spec";
import type { Gaps } from "../../shared/gaps/gaps";
import { gapLines, gapsOf } from "../../shared/gaps/ofPlan";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { withProgress } from "../../shared/terminal/progress";
import { previewTurns } from "../../shared/turns/nodeTurns";
import {
  isBlocked,
  isEmptyPreview,
  previewLines,
  type TurnPreview,
} from "../../shared/turns/preview";
import { askAboutIngresses, ingressLines, type IngressFinding } from "./ingresses";
import { askAboutRestore, restoreLines, type RestorePreview } from "./restore";
import { askAboutRollback, blockersOf, rollbackLines, type RollbackFinding } from "./rollback";

/** The fields that `--live` adds to a plan in JSON. */
export interface LiveAnswers {
  /** What the run's turns would do to applications and volumes. */
  readonly live?: TurnPreview;
  /** Only there if the run rolls back while the API works. */
  readonly rollback?: readonly RollbackFinding[] | undefined;
  /** Only there if the run restores a snapshot. */
  readonly restore?: RestorePreview | undefined;
  /** Only there with `ingress.nginxClass`. If that is `instead`, the run must also change Traefik. */
  readonly ingresses?: readonly IngressFinding[] | undefined;
  /** Only there if the run downloads something, from a mirror or for a rollback. */
  readonly downloads?: Gaps | undefined;
}

interface Connected {
  readonly spec: Spec;
  readonly hosts: StackHosts;
}

/** Asks the questions that the program has prepared for a run. The stack is only read if there is something to ask. @throws Failure */
export async function answersFor(
  run: WrittenPlan["run"],
  options: StackOptions,
): Promise<LiveAnswers> {
  let connected: Promise<Connected> | undefined;
  const connect = (): Promise<Connected> =>
    (connected ??= readStack({ ...options, cluster: run.component }).then((stack) => ({
      spec: stack.settings.spec,
      hosts: new StackHosts(stack),
    })));
  const askCluster = async (): Promise<LiveAnswers> => ({
    rollback: run.rollback && (await askAboutRollback((await connect()).hosts, run.rollback)),
    restore: run.restore && (await askAboutRestore((await connect()).hosts, run.restore)),
    ingresses: run.ingresses && (await askAboutIngresses((await connect()).hosts, run.ingresses)),
    live: await askAboutTurns(run.rollout, connect),
  });
  const answers = await withProgress("asking the cluster", askCluster());
  return { ...answers, downloads: await withProgress("asking the hosts", gapsOf(run, options)) };
}

/** Whether the run would not reach its end. */
export function stopsTheRun({
  live,
  rollback = [],
  ingresses = [],
  downloads,
}: LiveAnswers): boolean {
  const refused = ingresses.filter(({ effect }) => effect === "blocks");
  const obstacles = [...blockersOf(rollback), ...refused, ...(downloads?.missing ?? [])];
  return obstacles.length > 0 || (live !== undefined && isBlocked(live));
}

/** Formats each answer as a heading and lines. */
export function sectionsOf(
  plan: LiveAnswers & Partial<Pick<Plan, "actions">>,
): [string, string[]][] {
  const { live, rollback, restore, ingresses, downloads, actions = [] } = plan;
  const sections: [string, string[]][] = [];
  // A restore stops pods without any turn, so an empty preview must not say that no application is interrupted.
  const restores = actions.some(({ kind }) => kind === "restore");
  if (live && !(restores && isEmptyPreview(live)))
    sections.push(["In the running cluster", turnLines(live)]);
  if (rollback) sections.push(["Rollback", rollbackLines(rollback)]);
  if (restore) sections.push(["Restore", restoreLines(restore)]);
  if (ingresses) sections.push(["Ingresses of the class nginx", ingressLines(ingresses)]);
  if (downloads) sections.push(["Downloads", gapLines(downloads)]);
  return sections;
}

/** Lets the cluster check the turns and the removals of a plan. No host is contacted if the plan has none. @throws Failure */
async function askAboutTurns(
  rollout: Rollout,
  connect: () => Promise<Connected>,
): Promise<TurnPreview> {
  const { leaving, lost, joining, rules } = rollout;
  const nothing: TurnPreview = { turns: [], volumes: [], unfinished: [] };
  if (rollout.turns.length + leaving.length + lost.length === 0) return nothing;
  const { spec, hosts } = await connect();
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

function turnLines(preview: TurnPreview): string[] {
  return previewLines(
    preview,
    (names) => `set kubernetes.rollout.mayInterrupt: [${names.join(", ")}]`,
  );
}
