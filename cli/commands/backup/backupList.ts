import { duration } from "../../shared/terminal/duration";
import { table } from "../../shared/terminal/table";

/** A backup, and where copies of it are. */
export interface Backup {
  readonly name: string;
  readonly bytes: number;
  /** Hosts, and `repository`. */
  readonly places: readonly string[];
}

/**
 * Combines what the step `list-backups` has printed on several hosts: a line `place name bytes` for each backup.
 *
 * @returns the newest first.
 */
export function backupsIn(printed: readonly string[]): readonly Backup[] {
  const found = new Map<string, { bytes: number; places: Set<string> }>();
  for (const line of printed.flatMap((text) => text.split("\n")).filter(Boolean)) {
    const [place = "", name = "", bytes = ""] = line.split(" ");
    const entry = found.get(name) ?? { bytes: Number(bytes), places: new Set() };
    found.set(name, entry);
    entry.places.add(place);
  }
  return [...found]
    .map(([name, { bytes, places }]) => ({ name, bytes, places: [...places].sort() }))
    .sort((a, b) => (a.name < b.name ? 1 : -1));
}

/** The backups as a table: name, age, etcd's revision, size, places. */
export function backupTable(backups: readonly Backup[], now: Date): string {
  const rows = [
    ["NAME", "AGE", "REVISION", "SIZE", "WHERE"],
    ...backups.map(({ name, bytes, places }) => [
      name,
      ageOf(name, now),
      /-r(\d+)\.db$/.exec(name)?.[1] ?? "-",
      `${(bytes / 1024 ** 2).toFixed(1)} MiB`,
      places.join(", "),
    ]),
  ];
  return table(rows);
}

/** A name begins with the time of its backup, such as 20270301T120000Z. */
function ageOf(name: string, now: Date): string {
  const time = name.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z.*/, "$1-$2-$3T$4:$5:$6Z");
  return duration(now.getTime() - Date.parse(time));
}
