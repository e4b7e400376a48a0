// Builds the list that `kubeadm-ha backup list` prints. A backup is a snapshot of etcd, whose name begins with its time and ends with
// `-rREVISION.db`, or a copy of Pulumi's state or of the stack file, whose name has no revision.
import { jsonText } from "../../../config/common/json";
import { duration } from "../../shared/terminal/duration";
import { table } from "../../shared/terminal/table";
import { dateTolerance } from "../status/limits";

/** A backup, and where copies of it are. */
export interface Backup {
  readonly name: string;
  readonly bytes: number;
  /** The names of the hosts that have a copy, and `repository` if the backup repository has one. */
  readonly places: readonly string[];
  /** The minor version, such as `1.34`, if the snapshot is kept from before the upgrade to it. */
  readonly beforeUpgrade?: string;
}

/**
 * Combines what the step `list-backups` has printed on several hosts: a line `place name bytes [upgrade]` for each backup.
 *
 * @returns the backups, the newest first. A date in the future counts as the oldest. Among snapshots, the revision decides, as it does for
 * `restore.from: latest`.
 */
export function backupsIn(printed: readonly string[], now: Date): readonly Backup[] {
  const byName = new Map<string, { bytes: number; places: Set<string>; beforeUpgrade?: string }>();
  for (const line of printed.flatMap((text) => text.split("\n")).filter(Boolean)) {
    const [place = "", name = "", bytes = "", upgrade] = line.split(" ");
    const entry = byName.get(name) ?? { bytes: Number(bytes), places: new Set() };
    byName.set(name, entry);
    entry.places.add(place);
    if (upgrade !== undefined) entry.beforeUpgrade = upgrade;
  }
  // Names begin with their time, so they sort by date. The leading 0 puts a name that is dated in the future behind all others.
  const rankOf = ({ name }: Backup): string => `${isInFuture(name, now) ? 0 : 1}${name}`;
  const byDate = [...byName]
    .map(([name, entry]) => ({ name, ...entry, places: [...entry.places].sort() }))
    .sort((a, b) => (rankOf(a) < rankOf(b) ? 1 : -1));
  // etcd's revision says which snapshot has the newer data, even if a host's clock was wrong.
  const snapshots = byDate
    .filter(({ name }) => revisionOf(name) !== undefined)
    .sort((a, b) => Number(revisionOf(b.name)) - Number(revisionOf(a.name)));
  // The snapshots change places among each other. The copies of the stack have no revision, and stay where their dates put them.
  return byDate.map((backup) =>
    revisionOf(backup.name) === undefined ? backup : (snapshots.shift() ?? backup),
  );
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
  // Clocks differ a little, so a backup may be `dateTolerance` milliseconds ahead of this machine.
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
