// Says which objects a restore of etcd would lose, or return to an older version. `kubeadm-ha plan --live --json` prints these types, so
// their fields must keep their meaning.
import { groupByNonEmptyKey } from "../../../components/plan/groupByNonEmptyKey";
import type { RestoreQuestion } from "../../../components/plan/questions";
import { printableLine } from "../../../components/text/printable";
import { newestSnapshotIn } from "../../../components/text/snapshots";
import { asFailure, Failure } from "../../../config/common/failure";
import { uncheckedLabel } from "../../shared/gaps/finding";
import type { StackHosts } from "../../shared/hosts/stackHosts";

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
export type RestorePreview = NewerObjects | { readonly unchecked: string };

/** Runs the step `preview-restore`, which lists etcd's keys that are newer than the snapshot. The host with the newest snapshot counts. */
export async function askAboutRestore(
  hosts: Pick<StackHosts, "run">,
  { host, otherHosts = [], values }: RestoreQuestion,
): Promise<RestorePreview> {
  // `asFailure` returns an expected error as a value, and throws any other error again.
  const answers = await Promise.all(
    [host, ...otherHosts].map((name) => hosts.run(name, "preview-restore", values)),
  ).catch(asFailure);
  if (answers instanceof Failure) return { unchecked: answers.problem.split("\n")[0] ?? "" };
  const previews = answers.map(newerObjectsIn).filter(({ snapshot }) => snapshot !== "");
  const newest = newestSnapshotIn(answers.join("\n"));
  const preview = previews.find(({ snapshot }) => snapshot === newest?.name) ?? previews[0];
  return preview ?? { unchecked: "there is no snapshot of etcd" };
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

/** Maps a resource's name in etcd's keys to its name in the API, where the two differ. */
const apiNameByStoredName = new Map([
  ["minions", "nodes"],
  ["controllers", "replicationcontrollers"],
  ["ingress", "ingresses"],
  ["services/specs", "services"],
  ["services/endpoints", "endpoints"],
]);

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
  if ("unchecked" in preview) return [printableLine(uncheckedLabel + preview.unchecked)];
  const { snapshot, resources, namespaces, volumes, claims } = preview;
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
  return lines.map((line) => printableLine(line));
}
