// The check of `kubeadm-ha status` on the hosts' clocks. A login takes time, so each clock's offset from this machine's is only known as a
// range, from `least` to `most` milliseconds. A clock only counts as wrong if its whole range is too far off.
import { duration } from "../terminal/duration";
import { futureBackups } from "./backupProblems";
import { futureCertificates } from "./certificateProblems";
import type { ClockOffset } from "./facts";
import { hostFactsOf } from "./hostFacts";
import { clockTolerance, dateTolerance } from "./limits";
import type { Message, Observations } from "./observations";

/** The clock of the machine that runs this command. */
const localClock: ClockOffset = { least: 0, most: 0 };

/**
 * Returns the messages of the problem ClockWrong. They report clocks that differ, and certificates and backups that a wrong clock has
 * dated in the future.
 */
export function clockProblems(observations: Observations): readonly Message[] {
  const clocks = hostFactsOf(observations).flatMap(([host, { clockOffset }]) =>
    clockOffset === undefined ? [] : [{ host, clockOffset }],
  );
  const medianClock = medianOf(clocks.map(({ clockOffset }) => clockOffset));
  const messages: Message[] = clocks.flatMap(({ host, clockOffset }) => {
    const gap = gapBetween(clockOffset, medianClock);
    if (Math.abs(gap) <= clockTolerance) return [];
    return {
      problem: `its clock is ${describeGap(gap)} the other hosts' clocks`,
      fix: `run \`kubeadm-ha ssh ${host} sudo timedatectl set-ntp true\`, and let the host reach its NTP servers`,
      hosts: [host],
    };
  });
  const medianGap = gapBetween(medianClock, localClock);
  if (Math.abs(medianGap) > dateTolerance) {
    messages.push({
      problem: `the hosts' clocks are ${describeGap(medianGap)} the clock of this machine`,
      fix: "synchronize the clocks that are wrong with `sudo timedatectl set-ntp true`, on this machine or on the hosts",
    });
  }
  // The hosts are far ahead, so this machine's clock may be the wrong one. Correct dates would then seem to be in the future.
  if (medianGap > dateTolerance) return messages;
  return [...messages, ...futureCertificates(observations), ...futureBackups(observations)];
}

/** Returns the median clock. With an even number of hosts, this machine's clock is added, so that one clock is in the middle. */
function medianOf(clocks: readonly ClockOffset[]): ClockOffset {
  const voters = clocks.length % 2 === 0 ? [...clocks, localClock] : [...clocks];
  // Sorting by the sum of both ends is sorting by the middle of each range.
  voters.sort((a, b) => a.least + a.most - (b.least + b.most));
  return voters[(voters.length - 1) / 2] ?? localClock;
}

/** By how many milliseconds a clock is certainly ahead of another: negative if it is behind, and 0 if the two ranges overlap. */
function gapBetween(clock: ClockOffset, other: ClockOffset): number {
  return Math.max(0, clock.least - other.most) + Math.min(0, clock.most - other.least);
}

function describeGap(gap: number): string {
  const size = Math.abs(gap);
  const amount = size < 120_000 ? `${Math.floor(size / 1000)} s` : duration(size);
  return `${amount} ${gap > 0 ? "ahead of" : "behind"}`;
}
