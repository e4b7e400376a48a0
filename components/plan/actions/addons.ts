// Writes the lines of a plan about add-ons, such as "create Deployment/shop/web". It compares the add-ons that the step `apply-manifests`
// last applied with those of the stack file.
import { dueAddons } from "../../render/addons/due";
import { manifestObjects, pruningOf, type AppliedObject } from "../../render/addons/objects";
import { manifestParameters, metricsServerWithoutKeys } from "../../render/addons/parameters";
import { appliedAddons, summariesOf, type AddonSummary } from "../../state/addonSummaries";
import { action, type Action, type Effects } from "../plan";
import type { Situation } from "../situation";
import { formatList } from "../words";

/** Lists which add-ons the step `apply-manifests` applies, and which objects it deletes, keeps, creates and changes. */
export function addonActions(situation: Situation): Action[] {
  const summaries = summariesOf(situation.wanted);
  return [
    ...objectActions(situation, summaries),
    ...reapplyActions(situation, summaries),
    ...bootstrapAddonActions(situation, summaries),
  ];
}

/** Why a run applies even the unchanged add-ons. */
const reasonsToReapplyAll = {
  restore: "after the restore",
  upgrade: "for the new version of Kubernetes",
  failure: "because the last run did not finish",
};

/** Names the installed add-ons that are applied again. Each is applied as a whole, which also reverts what others have changed in it. */
function reapplyActions(
  { state, wanted }: Situation,
  summaries: readonly AddonSummary[],
): Action[] {
  const { addons, allBecause } = dueAddons(state, wanted.spec, summaries);
  const installedNames = appliedAddons(state).summaries.map(({ name }) => name);
  const reapplied = addons.map(({ name }) => name).filter((name) => installedNames.includes(name));
  if (reapplied.length === 0) return [];
  const what =
    allBecause === undefined
      ? `the whole add-on${reapplied.length > 1 ? "s" : ""} ${formatList(reapplied)} again`
      : `all add-ons again ${reasonsToReapplyAll[allBecause]} (${formatList(reapplied)})`;
  return [action("change", `apply ${what}; fields that others have changed are reverted`, [])];
}

/** Lists the new, changed and removed add-ons that have `bootstrap: true`. */
function bootstrapAddonActions({ state }: Situation, summaries: readonly AddonSummary[]): Action[] {
  const previous = appliedAddons(state).summaries;
  const newOrChanged = summaries.flatMap(({ name, digest, bootstrap }) => {
    const before = previous.find((addon) => addon.name === name);
    const isUnchanged = before?.bootstrap && before.digest === digest;
    if (!bootstrap || isUnchanged) return [];
    return before === undefined
      ? action("create", `install the bootstrap ${name} if the cluster does not have it`, [])
      : action("change", `leave the bootstrap ${name} to its owner, unless it is missing`, []);
  });
  const removed = previous
    .filter(({ name, bootstrap }) => bootstrap && !summaries.some((addon) => addon.name === name))
    .map(({ name }) => action("change", `forget the bootstrap ${name}; its objects stay`, []));
  return [...newOrChanged, ...removed];
}

/** Lists the objects that the run deletes, creates, changes or keeps, with one line for each of these outcomes. */
function objectActions(situation: Situation, summaries: readonly AddonSummary[]): Action[] {
  const objects = objectsBeforeAndAfter(situation, summaries);
  const { deletedWithData, deleted, keptForData, keptByPolicy } = removalsOf(situation, objects);
  const appliedDigests = new Map(objects.applied.map(({ title, digest }) => [title, digest]));
  const created: string[] = [];
  const changed: string[] = [];
  for (const { title, digest } of objects.written) {
    if (!appliedDigests.has(title)) created.push(title);
    else if (appliedDigests.get(title) !== digest) changed.push(title);
  }

  const actions: Action[] = [];
  const addLine = (
    kind: Action["kind"],
    titles: readonly string[],
    textOf: (list: string) => string,
    effects?: Effects,
  ): void => {
    if (titles.length > 0) actions.push(action(kind, textOf(formatList(titles, 3)), [], effects));
  };
  addLine("delete", deletedWithData, (list) => `DELETE WITH ALL DATA: ${list}`, { erases: true });
  addLine("delete", deleted, (list) => `delete ${list}`, { erases: true });
  addLine("create", created, (list) => `create ${list}`);
  addLine("change", changed, (list) => `change ${list}; a changed workload restarts its pods`, {
    interrupts: true,
  });
  addLine(
    "change",
    keptForData,
    (list) => `keep what has left the add-ons and may hold data: ${list}`,
  );
  addLine(
    "change",
    keptByPolicy,
    (list) => `keep what has left the add-ons and has \`helm.sh/resource-policy: keep\`: ${list}`,
  );
  return actions;
}

/** The objects of the add-ons, and of the built-in metrics-server, which the same step applies. A title is like `Deployment/shop/web`. */
interface AddonObjects {
  /** The objects that the last run applied. Those of bootstraps are left out, because no run may delete them. */
  readonly applied: readonly AppliedObject[];
  /** All objects that the stack file wants. */
  readonly wanted: readonly AppliedObject[];
  /** The wanted objects that this run keeps up to date: all except those of bootstraps. */
  readonly written: readonly AppliedObject[];
}

function objectsBeforeAndAfter(
  { state, wanted: { spec } }: Situation,
  summaries: readonly AddonSummary[],
): AddonObjects {
  const bootstraps = summaries.filter(({ bootstrap }) => bootstrap).map(({ name }) => name);
  // No object of a bootstrap is ever deleted. So an add-on is left out here if it was a bootstrap, or becomes one in this run.
  const managedAddons = appliedAddons(state).summaries.filter(
    ({ name, bootstrap }) => !bootstrap && !bootstraps.includes(name),
  );
  const applied = manifestObjects(managedAddons, state.applied("apply-manifests")?.METRICS_SERVER);
  // If two add-ons have the same object, the later add-on owns it. The bootstraps come first, so that an ordinary add-on wins.
  const bootstrapsFirst = [
    ...summaries.filter(({ bootstrap }) => bootstrap),
    ...summaries.filter(({ bootstrap }) => !bootstrap),
  ];
  // The plan does not know metrics-server's certificate, so that manifest is rendered without one.
  const { METRICS_SERVER } = manifestParameters(spec, [], metricsServerWithoutKeys);
  const wanted = manifestObjects(bootstrapsFirst, METRICS_SERVER);
  // The objects of metrics-server belong to no add-on.
  const written = wanted.filter(({ addon = "" }) => !bootstraps.includes(addon));
  return { applied, wanted, written };
}

/** The titles of the objects that have left the add-ons, by what happens to them. */
type Removals = Record<"deletedWithData" | "deleted" | "keptForData" | "keptByPolicy", string[]>;

/** An object that may hold data, such as a PersistentVolumeClaim, is kept until the user lists its title in `addonsMayDelete`. */
function removalsOf(
  { state, wanted: { spec } }: Situation,
  { applied, wanted }: AddonObjects,
): Removals {
  const titlesOf = (objects: readonly AppliedObject[]): string[] =>
    objects.map(({ title }) => title);
  const mayDelete = spec.addonsMayDelete;
  const appliedTitles = new Set(titlesOf(applied));
  const wantedTitles = new Set(titlesOf(wanted));
  const removed = applied.filter(({ title }) => !wantedTitles.has(title));
  // The fate is `deleted`, `kept` or `needed`. A Namespace or a CRD that a wanted object uses is `needed`: it stays, and gets no line.
  const fateOf = (object: AppliedObject): string =>
    pruningOf(object, { applied, wanted, mayDelete });
  const pruned = titlesOf(removed.filter((object) => fateOf(object) === "deleted"));
  const kept = removed.filter((object) => fateOf(object) === "kept");

  // An object that an earlier run has kept for its data is deleted once the user adds it to `addonsMayDelete`. The state no longer lists
  // that object, so the plan looks for titles that are new in the setting.
  const { MAY_DELETE = "" } = state.applied("apply-manifests") ?? {};
  const allowedBefore = MAY_DELETE.split("\n");
  const newlyDeletable = mayDelete.filter(
    (title) =>
      !allowedBefore.includes(title) && !wantedTitles.has(title) && !appliedTitles.has(title),
  );
  const withData = new Set([
    ...pruned.filter((title) => mayDelete.includes(title)),
    ...newlyDeletable,
  ]);
  return {
    deletedWithData: [...withData],
    deleted: pruned.filter((title) => !withData.has(title)),
    keptForData: titlesOf(kept.filter(({ isKept }) => !isKept)),
    keptByPolicy: titlesOf(kept.filter(({ isKept }) => isKept)),
  };
}
