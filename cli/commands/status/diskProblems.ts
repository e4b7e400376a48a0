import { failureText } from "../../../config/failure";
import { shellLine } from "../../shared/terminal/commandFor";
import { factsOf } from "./cluster";
import { runbookOf } from "./clusterProblems";
import type { Answers, DiskFacts } from "./facts";
import { hostFactsOf } from "./hostFacts";
import { lowDisk } from "./limits";
import type { Seen } from "./seen";

/** The texts of DiskSpaceLow. */
export function diskProblems(seen: Seen): readonly string[] {
  return hostFactsOf(seen).flatMap(([host, { disks = [] }]) =>
    disks.flatMap((disk) => diskProblem(host, disk) ?? []),
  );
}

/** What a file system lacks, with the fix; `undefined` if it has enough space and inodes. */
export function diskProblem(host: string, disk: DiskFacts): string | undefined {
  const { mount, usedKib, freeKib, inodes, freeInodes } = disk;
  const describe = (amount: string, share: number, option: string): string =>
    failureText(
      `the file system ${mount} has only ${amount} free (${Math.floor(share * 100)} %)`,
      `delete what nobody needs, or enlarge the disk; \`kubeadm-ha ssh ${host} sudo du ${option} -xhd 3 ${shellLine([mount])}\` shows what fills it`,
      host,
    );
  // As in the output of df, the blocks that are reserved for root do not count.
  const freeShare = freeKib / (usedKib + freeKib);
  if (freeShare < lowDisk.share && freeKib < lowDisk.kib)
    return describe(`${Math.floor(freeKib / 1024)} MiB`, freeShare, "-t 10M");
  if (freeInodes < inodes * lowDisk.share && freeInodes < lowDisk.inodes)
    return describe(`${freeInodes} inodes`, freeInodes / inodes, "--inodes");
  return undefined;
}

/** An etcd member whose disk is slow. */
export interface SlowDisk {
  readonly host: string;
  /** How long the fastest of several small writes took to flush. */
  readonly milliseconds: number;
}

/** The etcd members whose disks are slow. */
export function slowDisksIn(answers: Answers): SlowDisk[] {
  return [...answers.keys()].flatMap((host) => {
    const { slowEtcdDisk: milliseconds } = factsOf(answers, host);
    return milliseconds === undefined ? [] : [{ host, milliseconds }];
  });
}

/** The line of `kubeadm-ha status` about such a disk. */
export function slowDiskLine({ host, milliseconds }: SlowDisk): string {
  return `etcd's disk on ${host} takes ${milliseconds} ms to flush a write, and should take less than 10 (${runbookOf("EtcdDiskSlow")})`;
}
