// `kubeadm-ha plan --live` asks the running cluster and its hosts what a run would do to them. During `pulumi preview`, our component
// stores the questions in the plan's field `run`. This file asks these questions, and formats the answers.
import type { Plan } from "../../../components/plan/plan";
import type { Rollout, WrittenPlan } from "../../../components/plan/rollout";
import { ignoreFailure } from "../../../config/common/failure";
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
  readonly live?: TurnPreview | undefined;
  /** What stands in the way of the previous minor version of Kubernetes. Only there if the run rolls back while the API works. */
  readonly rollback?: readonly RollbackFinding[] | undefined;
  /** The objects that are newer than the snapshot, and its claims without a directory. Only there if the run restores a snapshot. */
  readonly restore?: RestorePreview | undefined;
  /**
   * The Ingresses of the class `nginx` that Traefik would treat differently than ingress-nginx does. The setting `ingress.nginxClass` lets
   * Traefik serve that class. With its value `beside`, this field is always there. With `instead`, it is there if the run changes Traefik.
   */
  readonly ingresses?: readonly IngressFinding[] | undefined;
  /** The run's gaps. Only there if the run downloads from a mirror, or rolls back. */
  readonly downloads?: Gaps | undefined;
}

interface Connected {
  readonly spec: Spec;
  readonly hosts: StackHosts;
}

/** Asks the questions that a plan has stored for its run. The stack is only read if there is something to ask. @throws Failure */
export async function answersFor(
  run: WrittenPlan["run"],
  options: StackOptions,
): Promise<LiveAnswers> {
  // The first call of `connect` reads the stack, and later calls share the result. A stack may have several clusters: `run.component` is
  // the name of the Pulumi component that this plan is about.
  let connected: Promise<Connected> | undefined;
  const connect = (): Promise<Connected> =>
    (connected ??= readStack({ ...options, cluster: run.component }).then((stack) => ({
      spec: stack.settings.spec,
      hosts: new StackHosts(stack),
    })));
  const askCluster = async (): Promise<LiveAnswers> => {
    const restore =
      run.restore && (await askAboutRestore(await connect(), run.restore, run.rollout.lost));
    // A cluster that needs a restore may have no API to ask. The answer about the restore then says what was not checked.
    const mayLackApi = restore !== undefined && "unchecked" in restore;
    const askTurns = (): Promise<TurnPreview> => askAboutTurns(run.rollout, connect);
    return {
      rollback: run.rollback && (await askAboutRollback((await connect()).hosts, run.rollback)),
      restore,
      ingresses: run.ingresses && (await askAboutIngresses((await connect()).hosts, run.ingresses)),
      live: await (mayLackApi ? askTurns().catch(ignoreFailure) : askTurns()),
    };
  };
  const answers = await withProgress("asking the cluster", askCluster());
  return { ...answers, downloads: await withProgress("asking the hosts", gapsOf(run, options)) };
}

/** Whether an answer shows an obstacle at which `pulumi up` would stop. */
export function stopsTheRun({
  live,
  rollback = [],
  restore,
  ingresses = [],
  downloads,
}: LiveAnswers): boolean {
  if (restore?.needsEvenIfHealthy) return true;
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
  // A restore stops pods without any turn. An empty preview is then left out, because its text says "no application is interrupted".
  const restores = actions.some(({ kind }) => kind === "restore");
  const wouldMislead = restores && live !== undefined && isEmptyPreview(live);
  if (live && !wouldMislead) sections.push(["In the running cluster", turnLines(live)]);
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
  // `lost` nodes get no turn, but their volumes matter.
  const { leaving, lost, joining, rules } = rollout;
  const emptyPreview: TurnPreview = { turns: [], volumes: [], unfinished: [] };
  if (rollout.turns.length + leaving.length + lost.length === 0) return emptyPreview;
  const { spec, hosts } = await connect();
  // Several steps may give a node the same turn, for example to restart its kubelet. The map removes these duplicates.
  const uniqueTurns = new Map(
    rollout.turns.map(({ node, kind, kubelet }) => [
      JSON.stringify([node, kind, kubelet]),
      { nodes: [node], kind, kubelet },
    ]),
  );
  // The cluster is asked twice, because the rules differ: `rules.turns` is for nodes that stay, and `rules.removal` for nodes that leave.
  const answerAboutUpdates =
    uniqueTurns.size === 0
      ? emptyPreview
      : await previewTurns(spec, hosts, { turns: [...uniqueTurns.values()] }, rules.turns);
  if (leaving.length + lost.length === 0) return answerAboutUpdates;
  const removalTurns = leaving.length === 0 ? [] : [{ nodes: leaving, kind: "remove" } as const];
  const question = { turns: removalTurns, leaving, lost, joining };
  const answerAboutRemovals = await previewTurns(spec, hosts, question, rules.removal);
  // The answer about the removals also has the volumes, so only the turns are taken from the first answer.
  return {
    ...answerAboutRemovals,
    turns: [...answerAboutUpdates.turns, ...answerAboutRemovals.turns],
  };
}

function turnLines(preview: TurnPreview): string[] {
  return previewLines(
    preview,
    (names) => `set kubernetes.rollout.mayInterrupt: [${names.join(", ")}]`,
  );
}
