// Says which objects a restore of etcd would lose, or return to an older version. `kubeadm-ha plan --live --json` prints these types, so
// their fields must keep their meaning.
import { groupByNonEmptyKey } from "../../../components/plan/groupByNonEmptyKey";
import type { RestoreQuestion } from "../../../components/plan/questions";
import { missingVolumeWarnings, type MissingVolumes } from "../../../components/ssh/missingVolumes";
import { printableLine } from "../../../components/text/printable";
import { newestSnapshotIn } from "../../../components/text/snapshots";
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import { volumesDirectoryOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { uncheckedLabel } from "../../shared/gaps/finding";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { apiNameByStoredName } from "../../shared/hosts/storedNames";
import { missingInSnapshot } from "./snapshotVolumes";

/** The objects that are newer than a snapshot. */
export interface NewerObjects {
  readonly snapshot: string;
  /** How many objects of each resource, such as `secrets`, were created since the snapshot, and how many others were changed. */
  readonly resources: readonly {
    readonly resource: string;
    readonly created: number;
    readonly changed: number;
  }[];
  /** The names of the Namespaces, PersistentVolumes and PersistentVolumeClaims that were created since. */
  readonly namespaces: readonly string[];
  readonly volumes: readonly string[];
  readonly claims: readonly string[];
}

/** The newer objects, or in `unchecked` the reason why they are unknown. A cluster that needs a restore often cannot answer. */
type Comparison = NewerObjects | { readonly unchecked: string };

/** `directories` is only there with `localStorage`, and if a host has the snapshot. That check needs no working cluster. */
export type RestorePreview = Comparison & {
  readonly directories?: MissingVolumes;
  /** Only there if etcd works, and the section lacks `evenIfHealthy`. The run would then refuse the restore. */
  readonly needsEvenIfHealthy?: true;
};

/**
 * Runs the step `preview-restore`, which lists etcd's keys that are newer than the snapshot. The host with the newest snapshot counts.
 *
 * @param lostNodes the nodes that the run gives up or sets up anew.
 */
export async function askAboutRestore(
  { spec, hosts }: { readonly spec: Spec; readonly hosts: Pick<StackHosts, "run"> },
  { host, otherHosts = [], values, evenIfHealthy }: RestoreQuestion,
  lostNodes: readonly string[] = [],
): Promise<RestorePreview> {
  const directoriesIn = async (
    holder: string,
    from: string,
  ): Promise<Pick<RestorePreview, "directories">> =>
    volumesDirectoryOf(spec) === undefined
      ? {}
      : { directories: await missingInSnapshot(spec, hosts, holder, from, lostNodes) };
  if (values.FROM === "member") {
    const unchecked = `whether the member on ${host} has received the last writes`;
    return { unchecked, ...(await directoriesIn(host, "member")) };
  }
  const answers = await Promise.all(
    [host, ...otherHosts].map(async (name) => {
      const answer = await hosts.run(name, "preview-restore", values).catch(asFailure);
      // The step names its snapshot even if it then fails, because etcd has no quorum.
      const failure = answer instanceof Failure ? answer : undefined;
      const printed = answer instanceof Failure ? answer.printed : answer;
      return { name, failure, printed, objects: newerObjectsIn(printed) };
    }),
  );
  const holders = answers.filter(({ objects }) => objects.snapshot !== "");
  const newest = newestSnapshotIn(holders.map(({ printed }) => printed).join("\n"));
  const holder = holders.find(({ objects }) => objects.snapshot === newest?.name) ?? holders[0];
  const problem = answers.find(({ failure }) => failure)?.failure?.problem.split("\n")[0];
  if (holder === undefined) return { unchecked: problem ?? "there is no snapshot of etcd" };
  const directories = await directoriesIn(holder.name, holder.objects.snapshot);
  if (problem !== undefined) return { unchecked: problem, ...directories };
  return { ...holder.objects, ...directories, ...(!evenIfHealthy && { needsEvenIfHealthy: true }) };
}

/** Parses the step's output: a line `snapshot NAME`, and lines such as `created /registry/secrets/shop/db` or `changed ...`. */
export function newerObjectsIn(printed: string): NewerObjects {
  const objects = [...printed.matchAll(/^(created|changed) \/[^/]+\/(.+)$/gm)].map(
    ([, change, path = ""]) => ({ isNew: change === "created", ...objectAt(path) }),
  );
  const namesOfCreated = (wanted: string): string[] =>
    objects.filter(({ isNew, resource }) => isNew && resource === wanted).map(({ name }) => name);
  const resources = groupByNonEmptyKey(objects, ({ resource }) => resource).map(
    ([resource, all]) => {
      const count = all.filter(({ isNew }) => isNew).length;
      return { resource, created: count, changed: all.length - count };
    },
  );
  return {
    snapshot: /^snapshot (.+)$/m.exec(printed)?.[1] ?? "",
    resources: resources.sort((a, b) => a.resource.localeCompare(b.resource)),
    namespaces: namesOfCreated("namespaces"),
    volumes: namesOfCreated("persistentvolumes"),
    claims: namesOfCreated("persistentvolumeclaims"),
  };
}

/**
 * Splits an etcd key into the resource and the object's name.
 *
 * @param path the key without its prefix, such as `secrets/shop/db`.
 */
function objectAt(path: string): { resource: string; name: string } {
  // A custom resource's key begins with its group, which has a dot: `example.com/widgets/shop/w`.
  const [, group, plural, customName = ""] = /^([^/]*\.[^/]*)\/([^/]+)\/(.*)$/.exec(path) ?? [];
  if (group !== undefined) return { resource: `${plural}.${group}`, name: customName };
  // `services/specs` and `services/endpoints` are the only stored names with two parts.
  const [, stored = path, name = ""] = /^(services\/[^/]+|[^/]+)\/(.*)$/.exec(path) ?? [];
  return { resource: apiNameByStoredName.get(stored) ?? stored, name };
}

/** Formats the preview as lines of text. The names come from the cluster, so `printableLine` makes them safe for a terminal. */
export function restoreLines(preview: RestorePreview): string[] {
  const warnings = preview.directories ? missingVolumeWarnings(preview.directories) : [];
  if (preview.needsEvenIfHealthy)
    warnings.push(
      failureText(
        "etcd works, so the run would refuse this restore",
        "set restore.evenIfHealthy: true",
      ),
    );
  const lines = [...comparisonLines(preview), ...warnings.flatMap((text) => text.split("\n"))];
  return lines.map((line) => printableLine(line));
}

function comparisonLines(comparison: Comparison): string[] {
  if ("unchecked" in comparison) return [uncheckedLabel + comparison.unchecked];
  const { snapshot, resources, namespaces, volumes, claims } = comparison;
  const count = resources.reduce((sum, { created, changed }) => sum + created + changed, 0);
  const lines = [
    `${count === 1 ? "1 object is" : `${count} objects are`} newer than the snapshot ${snapshot}`,
    ...resources.map(
      ({ resource, created, changed }) => `  ${resource}: ${created} created, ${changed} changed`,
    ),
  ];
  for (const [noun, names] of Object.entries({ namespaces, volumes, "volume claims": claims })) {
    if (names.length > 0) lines.push(`the restore loses these ${noun}: ${names.join(", ")}`);
  }
  return lines;
}
