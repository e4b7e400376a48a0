import { Failure } from "../../failure";
import { duration, table, type Progress } from "../../output";
import { medianOf, type PartResult } from "../report";
import { ensureCluster, requireHealthy } from "../suite";
import { finishedSteps, journal } from "../../../tests/e2e/support/cluster/journal";
import { kubernetes, type Edit } from "../../../tests/e2e/support/suite/stackFile";
import type { Suite } from "../../../tests/e2e/support/suite/suite";
import { kubernetesVersion } from "../../../tests/e2e/support/upgrade";
import type { Shared } from "./shared";

/** How long a node must stay up after the restart of its kubelet: STAYS_UP_SECONDS of node-smoke-test.sh. */
const staysUp = 25;

/** A step on a host, with its times in seconds since the run began. */
interface Span {
  readonly host: string;
  readonly step: string;
  readonly begin: number;
  readonly end: number;
}

/** A kubelet setting reaches all nodes of an empty cluster. Each trial sets another value. */
export async function setting(report: Progress, shared: Shared): Promise<PartResult> {
  const { suite, trials, kubernetes: version } = shared;
  const base: Edit = version === undefined ? () => undefined : kubernetesVersion(version);
  if (version !== undefined) await suite.removeHosts();
  await ensureCluster(suite, base);
  // The first backups may still be running.
  await requireHealthy(suite, "--wait", "3m");
  const runs: { seconds: number; spans: Span[] }[] = [];
  for (let i = 1; i <= trials; i++) {
    const maxPods = 120 + i;
    suite.writeStackFile((stack) => {
      base(stack);
      kubernetes({ kubelet: { maxPods } })(stack);
    });
    const began = Date.now();
    const { seconds } = await report.step(
      `the setting, run ${i}`,
      () => suite.pulumiUp(),
      (run) => duration(run.seconds),
    );
    const found = await suite.kubectl("get nodes -o jsonpath='{.items[*].status.capacity.pods}'");
    if (found.split(" ").some((one) => Number(one) !== maxPods)) {
      throw new Failure(`the nodes have room for ${found} pods instead of ${maxPods}`);
    }
    runs.push({ seconds, spans: await spansOf(suite, began) });
  }
  const all = runs.flatMap(({ spans }) => spans);
  const ofStep = (name: string): number[] =>
    all.flatMap(({ step, begin, end }) => (step === name ? end - begin : []));
  const rows = (runs.at(-1)?.spans ?? []).map(({ host, step, begin, end }) => [
    `  ${host} ${step}`,
    `from ${begin.toFixed(1)} s`,
    `${(end - begin).toFixed(1)} s`,
  ]);
  return {
    measurements: [
      medianOf(
        "a kubelet setting",
        runs.map(({ seconds }) => seconds),
      ),
      medianOf(
        "before the first node",
        runs.map(({ spans }) => timesOf(spans, "begin")[0] ?? NaN),
      ),
      medianOf(
        `a worker, beyond its ${staysUp} seconds`,
        runs.flatMap(({ spans }) => workerTimes(spans)),
      ),
      medianOf("the step addons", ofStep("addons")),
      medianOf("the step verify", ofStep("verify")),
    ],
    details: `The steps of the last run:\n${table(rows)}`,
  };
}

/** When the nodes' turns began or ended. */
function timesOf(spans: readonly Span[], edge: "begin" | "end"): number[] {
  return spans.filter(({ step }) => step === `${edge}-turn`).map((span) => span[edge]);
}

/**
 * The two workers have the last turns. The time between their beginnings is the first worker's, and the time between their ends the
 * second worker's. So each time includes three logins, and Pulumi's writes.
 */
function workerTimes(spans: readonly Span[]): number[] {
  return (["begin", "end"] as const).map((edge) => {
    const [first = NaN, second = NaN] = timesOf(spans, edge).slice(-2);
    return second - first - staysUp;
  });
}

/** The steps that the nodes' journals show since this time, in their order. */
async function spansOf(suite: Suite, since: number): Promise<Span[]> {
  const spans: Span[] = [];
  for (const host of ["cp1", "cp2", "cp3", "w1", "w2"]) {
    for (const { step, begin, end } of finishedSteps(await journal(suite, host, since))) {
      spans.push({ host, step, begin: (begin - since) / 1000, end: (end - since) / 1000 });
    }
  }
  return spans.sort((one, other) => one.begin - other.begin);
}
