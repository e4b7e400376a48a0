import { setTimeout as sleep } from "node:timers/promises";

import { Failure } from "../../failure";
import { duration, type Progress } from "../../output";
import { prepareHosts } from "../../up";
import { medianOf, type PartResult } from "../report";
import { subjectAt } from "../subject";
import { stackedCluster } from "../../../tests/e2e/support/suite/stackedCluster";
import { kubernetes, type Edit } from "../../../tests/e2e/support/suite/stackFile";
import type { Suite } from "../../../tests/e2e/support/suite/suite";
import { kubernetesVersion } from "../../../tests/e2e/support/upgrade";
import { lastRelease } from "../../../tests/support/lastRelease";
import type { Shared } from "./shared";

const maxPods = 120;

/** After a creation, the first backups run and a pod of CoreDNS moves. */
const settlingSeconds = 20;

/**
 * A kubelet setting reaches all nodes of an empty cluster. This commit and the last release take turns, each on a cluster that it has just
 * created, and in each pair the other one begins.
 */
export async function setting(report: Progress, shared: Shared): Promise<PartResult> {
  // The part has its own comparison.
  if (shared.earlier !== undefined) return { measurements: [] };
  const { suite, trials, kubernetes: version } = shared;
  const base: Edit = version === undefined ? () => undefined : kubernetesVersion(version);
  const release = { name: lastRelease, suite: (await subjectAt(lastRelease)).suite };
  const now = { name: "now", suite };
  const seconds = { release: [] as number[], now: [] as number[] };
  await suite.removeHosts();
  shared.hasCluster = false;
  for (let i = 1; i <= trials; i++) {
    for (const one of i % 2 === 1 ? [release, now] : [now, release]) {
      const taken = await timeSetting(report, `${one.name}, run ${i}`, one.suite, base);
      seconds[one === now ? "now" : "release"].push(taken);
    }
  }
  const before = medianOf(`a kubelet setting with ${lastRelease}`, seconds.release);
  const after = medianOf("a kubelet setting now", seconds.now);
  const pairs = seconds.now.map((one, i) => (one / (seconds.release[i] ?? one)).toFixed(2));
  const [value, from] = [after.value / before.value, `each pair: ${pairs.join(", ")}`];
  return {
    measurements: [
      before,
      after,
      { what: `now / ${lastRelease}`, value, unit: "×", from, goal: 1.1 },
    ],
  };
}

/** Creates a cluster, and removes it again. @returns the seconds of the change alone. */
async function timeSetting(
  report: Progress,
  what: string,
  suite: Suite,
  base: Edit,
): Promise<number> {
  const time = ({ seconds }: { seconds: number }): string => duration(seconds);
  try {
    suite.writeStackFile(base);
    await prepareHosts(suite.lab, {}, report);
    await report.step(`${what}: the creation`, () => suite.pulumiUp(), time);
    await stackedCluster(suite).healthy();
    await sleep(settlingSeconds * 1000);
    suite.writeStackFile((stack) => {
      base(stack);
      kubernetes({ kubelet: { maxPods } })(stack);
    });
    const run = await report.step(`${what}: the setting`, () => suite.pulumiUp(), time);
    const found = await suite.kubectl("get nodes -o jsonpath='{.items[*].status.capacity.pods}'");
    if (found.split(" ").some((one) => Number(one) !== maxPods)) {
      throw new Failure(`${what}: the nodes have room for ${found} pods instead of ${maxPods}`);
    }
    return run.seconds;
  } finally {
    await suite.removeHosts();
  }
}
