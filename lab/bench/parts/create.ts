import { duration, table, type Progress } from "../../output";
import { median } from "../arithmetic";
import { createManually, type LimitRun } from "../limit";
import type { PartResult } from "../report";
import { bench, freshHosts, healthy } from "../suite";
import { criticalPath } from "../timeline/criticalPath";
import { timeline } from "../timeline/picture";
import { stepsOfRun, type PlannedRun } from "../timeline/steps";
import type { Shared } from "./shared";

const trials = 3;
const hosts = ["lb", "cp1", "cp2", "cp3", "w1", "w2"] as const;

/** `pulumi up` against the same cluster created with plain kubeadm, in turns; the last cluster stays. */
export async function create(report: Progress, shared: Shared): Promise<PartResult> {
  const manual: LimitRun[] = [];
  const byPulumi: number[] = [];
  const steps: PlannedRun[][] = [];
  for (let i = 1; i <= trials; i++) {
    await freshHosts();
    const time = ({ seconds }: { seconds: number }): string => duration(seconds);
    manual.push(await report.step(`manually, run ${i}`, createManually, time));
    await freshHosts();
    const began = Date.now();
    byPulumi.push((await report.step(`pulumi up, run ${i}`, () => bench.pulumiUp(), time)).seconds);
    steps.push(await stepsOfRun(bench, began));
    await healthy();
  }
  shared.creation = median(byPulumi);
  const limit = median(manual.map(({ seconds }) => seconds));
  const list = (all: readonly number[]): string =>
    `median of ${all.map((one) => one.toFixed(1)).join(", ")}`;
  return {
    measurements: [
      { what: "manually", value: limit, unit: "s", from: list(manual.map((r) => r.seconds)) },
      { what: "pulumi up", value: shared.creation, unit: "s", from: list(byPulumi) },
      {
        what: "pulumi up / manually",
        value: shared.creation / limit,
        unit: "×",
        from: `each pair: ${byPulumi.map((s, i) => (s / (manual[i]?.seconds ?? s)).toFixed(2)).join(", ")}`,
        goal: 1.15,
      },
    ],
    details: details(steps, manual.at(-1)),
    picture: picture(byPulumi.at(-1) ?? 0, steps.at(-1) ?? []),
  };
}

/** The critical path of each run shows in which step a run took longer than the others. */
function details(steps: readonly PlannedRun[][], hand: LimitRun | undefined): string {
  const paths = steps.map((run, i) => `The critical path of run ${i + 1}:\n${pathOf(run)}`);
  const manual = (hand?.steps ?? []).map(({ name, seconds }) => `${name} ${seconds.toFixed(1)} s`);
  return `${paths.join("")}The last manual run: ${manual.join(", ")}\n`;
}

function pathOf(run: readonly PlannedRun[]): string {
  const rows = criticalPath(run).map(({ name, begin, end }, i, all) => [
    `  ${name}`,
    `${(end - begin).toFixed(1)} s`,
    `after ${(begin - (all[i - 1]?.end ?? 0)).toFixed(1)} s of waiting`,
  ]);
  return table(rows);
}

function picture(seconds: number, run: readonly PlannedRun[]): string {
  const title = `pulumi up of 3 control planes and 2 workers: ${seconds.toFixed(1)} s`;
  return timeline(title, hosts, run, criticalPath(run));
}
