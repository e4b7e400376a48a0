// A lossy link or a slow disk makes parts time out that are not damaged. Their hosts cannot tell that from a fault, and would have
// `kubeadm-ha status` advise a repair, which does not help. If such a part has a fault too, that shows once the hardware is mended.
import { factsOf, isTooSlow } from "./cluster";
import { manualFixes } from "./diagnosis";
import { slowDisksIn, type SlowDisk } from "./diskProblems";
import { lossyLinksIn } from "./lossyLinks";
import type { Cause, Observations } from "./observations";

/** The codes that a part may get merely because it has waited too long. */
const timeoutCodes: readonly Cause["code"][] = ["down", "cut-off", "no-quorum", "lacks-etcd"];

/** A disk that flushes faster than in so many milliseconds explains no timeout. */
const minHarmfulFlush = 200;

/** Leaves out the causes that a lossy link explains, which is a problem of its own. A slow disk replaces the causes that it explains. */
export function withHardwareCauses(seen: Observations, causes: readonly Cause[]): readonly Cause[] {
  const { answers, cluster } = seen;
  const lossy = lossyLinksIn(seen);
  const waitsForDisk = (name: string): boolean => disksDelaying(seen, name).length > 0;
  const memberRuns = (name: string): boolean =>
    factsOf(answers, name).etcd !== undefined ||
    cluster.etcd.some((member) => member.name === name && isTooSlow(member));
  const isFromDisk = ({ host, part, code }: Cause): boolean =>
    timeoutCodes.includes(code) &&
    waitsForDisk(host) &&
    (part === "etcd" ? memberRuns(host) : part.startsWith("kube-"));

  const remaining = causes.filter(
    ({ host, code }) => !(lossy.has(host) && timeoutCodes.includes(code)),
  );
  const hasSlowServer = [...cluster.etcd, ...cluster.apiServers].some(
    (server) => isTooSlow(server) && waitsForDisk(server.name),
  );
  if (!hasSlowServer && !remaining.some(isFromDisk)) return remaining;
  return [
    ...harmfulDisksIn(seen).map(({ host, milliseconds }): Cause => {
      const text = `etcd waits for its disk, which takes ${milliseconds} ms to flush a write`;
      const fix = manualFixes["slow-disk"];
      return { host, part: "etcd", code: "slow-disk", text, error: null, fix, command: null };
    }),
    ...remaining.filter((cause) => !isFromDisk(cause)),
  ];
}

/** Returns what to do about a server that runs but fails its checks, if the hardware explains that. */
export function hardwareFixFor(seen: Observations, host: string): string | undefined {
  if (lossyLinksIn(seen).has(host)) return `mend the link of ${host}, which loses packets`;
  const [disk] = disksDelaying(seen, host);
  return disk && `etcd waits for its disk on ${disk.host}: ${manualFixes["slow-disk"]}`;
}

function harmfulDisksIn({ answers }: Observations): readonly SlowDisk[] {
  return slowDisksIn(answers).filter(({ milliseconds }) => milliseconds >= minHarmfulFlush);
}

/** Returns the disks for which a host's servers wait. All members wait for the leader, and API servers use all of an external etcd. */
function disksDelaying(seen: Observations, name: string): readonly SlowDisk[] {
  const { spec, answers } = seen;
  const usesAllMembers =
    spec.etcd.topology === "external" && spec.controlPlanes.some((node) => node.name === name);
  return harmfulDisksIn(seen).filter(
    ({ host }) =>
      host === name || usesAllMembers || factsOf(answers, host).etcd?.role !== "follower",
  );
}
