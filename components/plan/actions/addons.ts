// The lines of a plan about the objects of the add-ons and of metrics-server.
import { manifestObjects, pruningOf, type AppliedObject } from "../../addons/objects";
import { manifestParameters, metricsServerWithoutKeys } from "../../addons/render/parameters";
import { action, type Action, type Effects } from "../plan";
import type { Situation } from "../situation";
import { listed } from "../words";

/** What the step `apply-manifests` deletes, keeps, creates and changes. */
export function addonActions({ state, wanted: { spec, addons } }: Situation): Action[] {
  const {
    ADDONS = "[]",
    METRICS_SERVER = "",
    MAY_DELETE = "",
  } = state.applied("apply-manifests") ?? {};
  const mayDelete = spec.addonsMayDelete;
  const next = manifestParameters(spec, addons, metricsServerWithoutKeys);
  // Large manifests take seconds to parse.
  const isSame = ADDONS === next.ADDONS && MAY_DELETE === next.MAY_DELETE;
  if (isSame && METRICS_SERVER + next.METRICS_SERVER === "") return [];
  const unparsed = isSame && { ADDONS: "[]" };
  const applied = manifestObjects({ ADDONS, METRICS_SERVER, ...unparsed });
  const wanted = manifestObjects({ ...next, ...unparsed });

  const [before, after] = [byTitle(applied), byTitle(wanted)];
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
  const created = wanted.filter(({ title }) => !before.has(title));
  const changed = wanted.filter(({ title, digest }) => (before.get(title) ?? digest) !== digest);
  const titles = (objects: readonly AppliedObject[]): string[] => objects.map(({ title }) => title);
  const line = (
    kind: Action["kind"],
    objects: readonly string[],
    text: (list: string) => string,
    effects?: Effects,
  ): Action[] =>
    objects.length === 0 ? [] : [action(kind, text(listed(objects, 3)), [], effects)];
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
      left("kept"),
      (list) => `keep what has left the add-ons and may hold data: ${list}`,
    ),
  ];
}

function byTitle(objects: readonly AppliedObject[]): Map<string, string> {
  return new Map(objects.map(({ title, digest }) => [title, digest]));
}
