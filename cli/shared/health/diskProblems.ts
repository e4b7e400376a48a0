// The checks of `kubeadm-ha status` on disks: file systems that are nearly full, and disks that are too slow for etcd.
import { formatList } from "../../../components/plan/words";
import { shellLine } from "../terminal/commandFor";
import { sizeText } from "../terminal/sizeText";
import { factsOf } from "./cluster";
import { runbookOf } from "./clusterProblems";
import type { Answers } from "./facts";
import { hostFactsOf } from "./hostFacts";
import { shortageOf } from "./lowDisks";
import { hostMessage, type Message, type Observations } from "./observations";

/** Returns a message for each file system that is low on space or inodes. For the one with the local volumes, it names the largest ones. */
export function diskProblems(observations: Observations): readonly Message[] {
  return hostFactsOf(observations).flatMap(([host, { disks = [], volumeMount }]) =>
    disks.flatMap((disk) => {
      const shortage = shortageOf(disk);
      if (shortage === undefined) return [];
      // A node that is low on space for local volumes reports the largest ones, each by the name of its PersistentVolumeClaim. That report
      // is in `waiting`, because it comes with the node's answer about pending updates.
      const { largestVolumes = [] } = observations.waiting?.facts?.get(host) ?? {};
      const claims = (disk.mount === volumeMount ? largestVolumes : []).map(
        ({ claim, kib }) => `${claim} (${sizeText(kib * 1024)})`,
      );
      const largestText =
        claims.length === 0 ? "" : `; its largest claims are ${formatList(claims)}`;
      const moveFix = claims.length === 0 ? "" : "move a claim with `kubeadm-ha volumes move`, ";
      return hostMessage(
        host,
        `the file system ${disk.mount} has only ${shortage.amount} free (${Math.floor(shortage.share * 100)} %)${largestText}`,
        `${moveFix}delete what nobody needs, or enlarge the disk; \`kubeadm-ha ssh ${host} sudo du ${shortage.option} -xhd 3 ${shellLine([disk.mount])}\` shows what fills it`,
      );
    }),
  );
}

/** An etcd member whose disk is slow. */
export interface SlowDisk {
  readonly host: string;
  /** How long etcd waits for a flush of its log. */
  readonly milliseconds: number;
}

/** On a host with busy processors, a disk must take so many milliseconds, and so many times as long as that of each other member. */
const slowDespiteLoad = { milliseconds: 200, factor: 4 };

/** Returns the etcd members whose disks are slow. Busy processors make every flush look slow, so then a disk must stand out. */
export function slowDisksIn(answers: Answers): SlowDisk[] {
  const members = [...answers.keys()]
    .map((host) => ({ host, ...factsOf(answers, host) }))
    .filter(({ etcd, slowEtcdDisk }) => etcd !== undefined || slowEtcdDisk !== undefined);
  return members.flatMap(({ host, slowEtcdDisk: milliseconds, cpusFree }) => {
    if (milliseconds === undefined) return [];
    const others = members.filter((other) => other.host !== host);
    const standsOut =
      milliseconds >= slowDespiteLoad.milliseconds &&
      others.length > 0 &&
      others.every(({ slowEtcdDisk = 0 }) => slowEtcdDisk * slowDespiteLoad.factor <= milliseconds);
    return cpusFree || standsOut ? [{ host, milliseconds }] : [];
  });
}

/** Returns the line that `kubeadm-ha status` shows about a slow disk. */
export function slowDiskLine({ host, milliseconds }: SlowDisk): string {
  return `etcd's disk on ${host} takes ${milliseconds} ms to flush a write, and should take less than 10 (${runbookOf("EtcdDiskSlow")})`;
}
