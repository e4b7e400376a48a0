// Finds snapshots of etcd in what steps have printed. A snapshot's name has its time, its host and etcd's revision.

/** A snapshot, and the host that has it. The place may also be `repository`. */
export interface SnapshotCopy {
  readonly place: string;
  readonly name: string;
  readonly revision: bigint;
}

/** Returns the snapshot with the highest revision among the lines that begin with `PLACE NAME`. Both are safe as words of a shell. */
export function newestSnapshotIn(printed: string): SnapshotCopy | undefined {
  return [...printed.matchAll(/^([a-z0-9.-]+) (\d{8}T\d{6}Z-[a-z0-9.-]+-r(\d+)\.db)(?: |$)/gm)]
    .map(([, place = "", name = "", revision = ""]) => ({
      place,
      name,
      revision: BigInt(revision),
    }))
    .toSorted((a, b) => Number(b.revision - a.revision))[0];
}
