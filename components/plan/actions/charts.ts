// Writes the lines ("actions") and warnings of a plan about Helm charts: which hooks run, and where Helm itself could give another result.
// kubeadm-ha renders and applies charts without Helm. addons.ts has the lines about the charts' objects.
import type { KnownChart } from "../../../config/charts/renderCharts";
import type { Objection } from "../../../config/common/failure";
import type { ListedObject } from "../../../config/sources/addonContents";
import { uninstallEvents, type Addon } from "../../../config/sources/addons";
import { removedReleases } from "../../render/addons/due";
import { appliedAddons, summariesOf } from "../../state/addonSummaries";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList } from "../words";

/**
 * Lists the hooks of new, changed and removed charts. The list is only a prediction from Pulumi's state. The run itself goes by
 * the release's record in the cluster, which can differ from the state after a restore or a failed run.
 */
export function hookActions(situation: Situation): Action[] {
  const changeActions = changedCharts(situation).flatMap((changed) =>
    changeHookActions(changed, situation.clusterExists),
  );
  const removalActions = removedCharts(situation).flatMap(({ name, hookTitles, runsHooks }) => {
    const text = `RUN THE UNINSTALL HOOKS of the chart ${name}, which may delete data: ${hookTitles}`;
    return runsHooks ? action("delete", text, [], { erases: true }) : [];
  });
  return [...changeActions, ...removalActions];
}

function changeHookActions({ name, chart, change }: ChangedChart, hasCluster: boolean): Action[] {
  const hooksOf = (event: ChangedChart["change"]): ListedObject[] => [
    ...(chart.contents.hooks[`pre-${event}`] ?? []),
    ...(chart.contents.hooks[`post-${event}`] ?? []),
  ];
  const hooks = hooksOf(change);
  const texts: string[] = [];
  if (hooks.length > 0)
    texts.push(`run the ${change} hooks of the chart ${name}: ${hookTitlesOf(hooks)}`);
  // A chart that is new to the stack may already be in the cluster, installed with Helm. The run then upgrades that release.
  const mayTakeOver = change === "install" && hasCluster;
  const upgradeHooks = hooksOf("upgrade");
  if (mayTakeOver && upgradeHooks.length > 0) {
    texts.push(
      `run the upgrade hooks of the chart ${name} if it takes over a release of Helm's: ${hookTitlesOf(upgradeHooks)}`,
    );
  }
  return texts.map((text) => action("change", text, []));
}

/** Warns of the uninstall hooks that a removal skips, and of what Helm could render differently in a new or changed chart. */
export function chartWarnings(situation: Situation): Objection[] {
  const cautions = changedCharts(situation).flatMap(({ chart }) => chart.cautions);
  const skipped = removedCharts(situation).filter(({ runsHooks }) => !runsHooks);
  return [
    ...cautions,
    ...skipped.map(({ name, hookTitles }) => ({
      problem: `the removal of the chart ${name} skips its uninstall hooks, which Helm would run: ${hookTitles}`,
      fix: "to run them, keep the add-on for one more run, with `uninstallHooks: true` below `chart`, and then remove it",
    })),
  ];
}

interface ChangedChart {
  readonly name: string;
  readonly chart: KnownChart;
  readonly change: "install" | "upgrade";
}

/** Finds the charts that this run installs or upgrades. A chart is recognized by the name and the namespace of its release. */
function changedCharts({ state, wanted: { addons, charts } }: Situation): ChangedChart[] {
  // The pod network can be a chart too. The state has the chart that was last applied in the parameter `CNI_CHART` of the step `addons`.
  const network = JSON.parse(state.applied("addons")?.CNI_CHART ?? "{}") as Partial<Addon>;
  const previousAddons = [network, ...appliedAddons(state).summaries];
  const wantedCharts = [charts?.network ?? [], [...(charts?.addons.values() ?? [])]].flat();
  return wantedCharts.flatMap((chart): ChangedChart[] => {
    const { name, namespace, release } = chart.applied;
    const before = previousAddons.find(
      (addon) => addon.release?.name === release?.name && addon.namespace === namespace,
    );
    if (before === undefined) return [{ name, chart, change: "install" }];
    const isLeftAlone = addons.some((addon) => addon.bootstrap && addon.release === release);
    // If the add-on had `bootstrap: true` until now, the state does not know which revision the cluster has, so it counts as changed.
    const isSame = !before.bootstrap && before.release?.revision === release?.revision;
    return isSame || isLeftAlone ? [] : [{ name, chart, change: "upgrade" }];
  });
}

/** Finds the removed charts that have uninstall hooks. */
function removedCharts({ state, wanted }: Situation): RemovedChart[] {
  const removed = removedReleases(appliedAddons(state).summaries, summariesOf(wanted));
  return removed.flatMap(({ name, release }) => {
    const hooks = uninstallEvents.flatMap((event) => release?.hooks[event] ?? []);
    const runsHooks = release?.uninstallHooks === true;
    return hooks.length === 0 ? [] : { name, hookTitles: hookTitlesOf(hooks), runsHooks };
  });
}

interface RemovedChart {
  readonly name: string;
  /** The uninstall hooks as one text, in which each has a title such as `Job/cleanup`. */
  readonly hookTitles: string;
  readonly runsHooks: boolean;
}

/** Names the hooks. If there are Jobs or Pods, the other hooks are mostly their accounts and roles, and are left out. */
function hookTitlesOf(hooks: readonly ListedObject[]): string {
  const workloads = hooks.filter(([, kind]) => kind === "Job" || kind === "Pod");
  const titles = (workloads.length > 0 ? workloads : hooks).map(
    ([, kind, , name]) => `${kind}/${name}`,
  );
  return formatList([...new Set(titles)], 3);
}
