// Decides when `kubeadm-ha status` counts a file system as nearly full.
import type { DiskFacts, HostFacts } from "./facts";
import { lowDisk } from "./limits";

/** Whether the file system with a node's local volumes is low on space or inodes. */
export function isVolumeDiskLow({ disks = [], volumeMount }: HostFacts): boolean {
  return disks.some((disk) => disk.mount === volumeMount && shortageOf(disk) !== undefined);
}

/**
 * Checks a file system for low space, and then for low inodes.
 *
 * @returns `undefined` if there is enough of both. Otherwise `amount` and `share` say what is still free, such as "512 MiB" and 0.04, and
 *   `option` is the option with which `du` shows what fills the disk.
 */
export function shortageOf(
  disk: DiskFacts,
): { amount: string; share: number; option: string } | undefined {
  const { usedKib, freeKib, inodes, freeInodes } = disk;
  // As in the output of df, the blocks that are reserved for root do not count.
  const share = freeKib / (usedKib + freeKib);
  if (share < lowDisk.share && freeKib < lowDisk.kib)
    return { amount: `${Math.floor(freeKib / 1024)} MiB`, share, option: "-t 10M" };
  if (freeInodes < inodes * lowDisk.share && freeInodes < lowDisk.inodes)
    return { amount: `${freeInodes} inodes`, share: freeInodes / inodes, option: "--inodes" };
  return undefined;
}
