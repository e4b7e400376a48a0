// Builds the list that `kubeadm-ha backup list` prints. A backup is a snapshot of etcd, or a copy of Pulumi's state or of the stack file.
// Every name begins with the backup's time, such as 20270301T120000Z. Only a snapshot's name ends with etcd's revision: `-rREVISION.db`.
import { jsonText } from "../../../config/common/json";
import { dateTolerance } from "../health/limits";
import { duration } from "../terminal/duration";
import { table } from "../terminal/table";

/** A backup, and where copies of it are. */
export interface Backup {
  readonly name: string;
  readonly bytes: number;
  /** The names of the hosts that have a copy, and `repository` if the backup repository has one. */
  readonly places: readonly string[];
  /** Set for a snapshot that is kept from before an upgrade: the minor version that the upgrade led to, such as `1.34`. */
  readonly beforeUpgrade?: string;
}

/**
 * Combines the outputs of the step `list-backups` on several hosts. Each line is one copy of a backup: `PLACE NAME BYTES [UPGRADE]`.
 *
 * @returns the backups, the newest first. A backup that is dated in the future counts as the oldest. Among snapshots, the highest revision
 * is the newest, as it is for the setting `restore.from: latest`.
 */
export function backupsIn(printed: readonly string[], now: Date): readonly Backup[] {
  const byDate = sortedByDate(mergedBackupsIn(printed), now);
  const isSnapshot = ({ name }: Backup): boolean => revisionOf(name) !== undefined;
  // etcd's revision says which snapshot has the newer data, even if a host's clock was wrong.
  const byRevision = byDate
    .filter(isSnapshot)
    .sort((a, b) => Number(revisionOf(b.name)) - Number(revisionOf(a.name)));
  // Each position that a snapshot has in `byDate` is refilled with the next snapshot of `byRevision`. Other backups keep their positions.
  return byDate.map((backup) => (isSnapshot(backup) ? (byRevision.shift() ?? backup) : backup));
}

/** Merges the lines that have the same name into one backup with several places. */
function mergedBackupsIn(printed: readonly string[]): Backup[] {
  const byName = new Map<string, { bytes: number; places: Set<string>; beforeUpgrade?: string }>();
  for (const line of printed.flatMap((text) => text.split("\n")).filter(Boolean)) {
    const [place = "", name = "", bytes = "", upgrade] = line.split(" ");
    const entry = byName.getOrInsert(name, { bytes: Number(bytes), places: new Set() });
    entry.places.add(place);
    if (upgrade !== undefined) entry.beforeUpgrade = upgrade;
  }
  return [...byName].map(([name, entry]) => ({ name, ...entry, places: [...entry.places].sort() }));
}

function sortedByDate(backups: readonly Backup[], now: Date): Backup[] {
  // Names begin with their time, so they sort by date.
  const newestFirst = backups.toSorted((a, b) => (a.name < b.name ? 1 : -1));
  return [
    ...newestFirst.filter(({ name }) => !isInFuture(name, now)),
    ...newestFirst.filter(({ name }) => isInFuture(name, now)),
  ];
}

/** Formats the backups as a table. */
export function backupTable(backups: readonly Backup[], now: Date): string {
  const rows = [
    ["NAME", "AGE", "REVISION", "SIZE", "WHERE"],
    ...backups.map(({ name, bytes, places, beforeUpgrade }) => [
      name,
      isInFuture(name, now) ? "in the future" : duration(Math.max(0, ageOf(name, now))),
      revisionOf(name) ?? "-",
      `${(bytes / 1024 ** 2).toFixed(1)} MiB`,
      places.join(", ") +
        (beforeUpgrade ? ` (kept from before the upgrade to ${beforeUpgrade})` : ""),
    ]),
  ];
  return table(rows);
}

/** Formats the backups as docs/reference/json.md describes. @param failedHosts the hosts whose lists are missing or incomplete. */
export function backupsJson(backups: readonly Backup[], failedHosts: readonly string[]): string {
  const entries = backups.map(({ name, bytes, places, beforeUpgrade = null }) => {
    const revision = revisionOf(name);
    return {
      name,
      time: timeOf(name),
      revision: revision === undefined ? null : Number(revision),
      bytes,
      places,
      beforeUpgrade,
    };
  });
  return jsonText({ version: 1, backups: entries, failedHosts: failedHosts.toSorted() });
}

function revisionOf(name: string): string | undefined {
  return /-r(\d+)\.db$/.exec(name)?.[1];
}

function isInFuture(name: string, now: Date): boolean {
  return ageOf(name, now) < -dateTolerance;
}

/** Returns a backup's age in milliseconds. */
function ageOf(name: string, now: Date): number {
  return now.getTime() - Date.parse(timeOf(name));
}

/** A name begins with the time of its backup, such as 20270301T120000Z. */
function timeOf(name: string): string {
  return name.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z.*/, "$1-$2-$3T$4:$5:$6Z");
}
