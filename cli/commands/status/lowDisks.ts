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
 * @returns what is still free, and the option with which `du` shows what fills the disk; `undefined` if there is enough of both.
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
