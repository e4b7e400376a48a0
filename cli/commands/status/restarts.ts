import type { PodFacts } from "./facts";

// Counts of restarts say little: runs, reboots and restores raise them, too. Something is in a loop if its last lives were short, and
// until it has outlived them. Times are in seconds.

/** The longest time from one start of a kubelet to the next that belongs to a loop. */
const kubeletLoop = 300;
/** The longest life of a container that belongs to a loop. The kubelet itself reports slower loops, as `CrashLoopBackOff`. */
const containerLoop = 60;

/**
 * Whether a kubelet is in a restart loop.
 *
 * @param starts how long ago it started, the newest first.
 * @param answers whether it answers now.
 * @param crashes how many of its last starts have followed a crash. If its host does not say, all may have.
 */
export function kubeletLoops(
  starts: readonly number[],
  answers: boolean,
  crashes = Infinity,
): boolean {
  const [age = Infinity, ...before] = starts.slice(0, 4);
  const lives = before.map((start, i) => start - (starts[i] ?? 0));
  if (Math.min(lives.length, crashes) < 3 || Math.max(...lives) > kubeletLoop) return false;
  // Each of these lives includes the ten seconds for which systemd waits.
  return age < (answers ? Math.min(...lives) : 2 * Math.max(...lives));
}

/** Whether a pod is in a restart loop. */
export function podLoops({ restarts, waitsFor, runsFor, ranFor }: PodFacts): boolean {
  if (waitsFor === "CrashLoopBackOff") return true;
  if (restarts < 3 || ranFor === null || ranFor > containerLoop) return false;
  return runsFor === null || runsFor <= ranFor;
}
