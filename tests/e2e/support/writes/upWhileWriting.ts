import type { PulumiRun } from "../suite/pulumiRun";
import type { Suite } from "../suite/suite";
import { startWriter } from "./writer";
import { failuresAfter, longestGap } from "./writes";

/**
 * Runs `pulumi up` while a client writes. No acknowledged write may be lost, and the gap must be shorter than ten seconds.
 *
 * @param count how many consecutive writes must succeed afterwards. Default: the writer's default.
 * @param on the client's host. Default: w1.
 */
export async function upWhileWriting(
  suite: Suite,
  what: string,
  count?: number,
  on = "w1",
): Promise<PulumiRun> {
  const writer = await startWriter(suite, { on });
  const begin = Date.now();
  const run = await suite.pulumiUp().catch(async (error: unknown) => {
    await writer.stop().catch(() => undefined);
    throw error;
  });
  await writer.steady(Date.now(), count);
  const { lost, acknowledged, attempted, gap, writes } = await writer.stop();
  const after = (longestGap(writes).since - begin) / 1000;
  console.log(
    `${what}: ${run.seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${after.toFixed(1)} s after the begin, ${acknowledged} of ${attempted} acknowledged, ${lost.length} lost\n${failuresAfter(begin, writes)}`,
  );
  expect(lost).toEqual([]);
  expect(acknowledged).toBeGreaterThan(50);
  expect(gap).toBeLessThan(10);
  return run;
}
