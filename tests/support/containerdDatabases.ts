/** The databases that containerd needs to start a container, below its root directory. */
export const containerdDatabases: readonly string[] = [
  "io.containerd.snapshotter.v1.overlayfs/metadata.db",
  "io.containerd.metadata.v1.bolt/meta.db",
];

/** The command that zeroes the two pages with which a database of bbolt begins, as a power failure can. */
export function zeroFirstPages(file: string): string {
  return `test -s ${file} && dd if=/dev/zero of=${file} bs=4096 count=2 conv=notrunc status=none`;
}
