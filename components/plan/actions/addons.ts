// The lines of a plan about the objects of the add-ons and of metrics-server.
import { dueAddons } from "../../render/addons/due";
import { manifestObjects, pruningOf, type AppliedObject } from "../../render/addons/objects";
import { manifestParameters, metricsServerWithoutKeys } from "../../render/addons/parameters";
import { appliedAddons, summariesOf, type AddonSummary } from "../../state/addonSummaries";
import { action, type Action, type Effects } from "../plan";
import type { Situation } from "../situation";
import { formatList } from "../words";

/** Which add-ons the step `apply-manifests` applies, and which objects it deletes, keeps, creates and changes. */
export function addonActions(situation: Situation): Action[] {
  const summaries = summariesOf(situation.wanted);
  return [
    ...objectActions(situation, summaries),
    ...applyingActions(situation, summaries),
    ...bootstrapActions(situation, summaries),
  ];
}

const reasonsForAll = {
  restore: "after the restore",
  upgrade: "for the new version of Kubernetes",
  failure: "because the last run did not finish",
};

/** Applying an add-on also overwrites what others have set in those of its objects that have not changed. */
function applyingActions({ state, wanted }: Situation, all: readonly AddonSummary[]): Action[] {
  const { addons, allBecause } = dueAddons(state, wanted.spec, all);
  const former = appliedAddons(state).summaries;
  const again = addons.flatMap(({ name }) => (former.some((one) => one.name === name) ? name : []));
  if (again.length === 0) return [];
  const what =
    allBecause === undefined
      ? `the whole add-on${again.length > 1 ? "s" : ""} ${formatList(again)} again`
      : `all add-ons again ${reasonsForAll[allBecause]} (${formatList(again)})`;
  return [action("change", `apply ${what}; fields that others have changed are reverted`, [])];
}

function bootstrapActions({ state }: Situation, all: readonly AddonSummary[]): Action[] {
  const former = appliedAddons(state).summaries;
  const wanted = all.flatMap(({ name, digest, bootstrap }) => {
    const before = former.find((one) => one.name === name);
    if (!bootstrap || (before?.bootstrap && before.digest === digest)) return [];
    return before === undefined
      ? action("create", `install the bootstrap ${name} if the cluster does not have it`, [])
      : action("change", `leave the bootstrap ${name} to its owner, unless it is missing`, []);
  });
  const gone = former
    .filter(({ name, bootstrap }) => bootstrap && !all.some((one) => one.name === name))
    .map(({ name }) => action("change", `forget the bootstrap ${name}; its objects stay`, []));
  return [...wanted, ...gone];
}

function objectActions(
  { state, wanted: { spec } }: Situation,
  summaries: readonly AddonSummary[],
): Action[] {
  const { METRICS_SERVER = "", MAY_DELETE = "" } = state.applied("apply-manifests") ?? {};
  const mayDelete = spec.addonsMayDelete;
  const next = manifestParameters(spec, [], metricsServerWithoutKeys);
  const bootstraps = summaries.flatMap(({ name, bootstrap }) => (bootstrap ? name : []));
  const owned = appliedAddons(state).summaries.filter(
    ({ name, bootstrap }) => !bootstrap && !bootstraps.includes(name),
  );
  const applied = manifestObjects(owned, METRICS_SERVER);
  // An object that a bootstrap shares with another add-on counts as the latter's.
  const ordered = summaries.toSorted((a, b) => Number(!a.bootstrap) - Number(!b.bootstrap));
  const wanted = manifestObjects(ordered, next.METRICS_SERVER);
  const written = wanted.filter(({ addon = "" }) => !bootstraps.includes(addon));

  const before = byTitle(applied);
  const after = byTitle(wanted);
  const left = (fate: string): string[] =>
    applied
      .filter(
        (one) => !after.has(one.title) && pruningOf(one, { applied, wanted, mayDelete }) === fate,
      )
      .map(({ title }) => title);
  // The state no longer has the objects that earlier runs have kept.
  const released = mayDelete.filter(
    (title) => !after.has(title) && !MAY_DELETE.split("\n").includes(title),
  );
  const withData = [
    ...new Set([
      ...left("deleted").filter((one) => mayDelete.includes(one)),
      ...released.filter((one) => !before.has(one)),
    ]),
  ];
  const deleted = left("deleted").filter((title) => !withData.includes(title));
  const created = written.filter(({ title }) => !before.has(title));
  const changed = written.filter(({ title, digest }) => (before.get(title) ?? digest) !== digest);
  const titles = (objects: readonly AppliedObject[]): string[] => objects.map(({ title }) => title);
  const retained = titles(applied.filter(({ isKept }) => isKept));
  const line = (
    kind: Action["kind"],
    objects: readonly string[],
    text: (list: string) => string,
    effects?: Effects,
  ): Action[] =>
    objects.length === 0 ? [] : [action(kind, text(formatList(objects, 3)), [], effects)];
  return [
    ...line("delete", withData, (list) => `DELETE WITH ALL DATA: ${list}`, { erases: true }),
    ...line("delete", deleted, (list) => `delete ${list}`, { erases: true }),
    ...line("create", titles(created), (list) => `create ${list}`),
    ...line(
      "change",
      titles(changed),
      (list) => `change ${list}; a changed workload restarts its pods`,
      { interrupts: true },
    ),
    ...line(
      "change",
      left("kept").filter((title) => !retained.includes(title)),
      (list) => `keep what has left the add-ons and may hold data: ${list}`,
    ),
    ...line(
      "change",
      left("kept").filter((title) => retained.includes(title)),
      (list) => `keep what has left the add-ons and has \`helm.sh/resource-policy: keep\`: ${list}`,
    ),
  ];
}

function byTitle(objects: readonly AppliedObject[]): Map<string, string> {
  return new Map(objects.map(({ title, digest }) => [title, digest]));
}
