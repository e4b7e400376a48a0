// Tests the time limits of health.jq, under a clock that stands still.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const folder = join(__dirname, "../../../components/scripts/turns");
const textOf = (name: string): string => readFileSync(join(folder, `${name}.jq`), "utf8");
const now = 1_800_000_000;
const ago = (seconds: number): string =>
  new Date((now - seconds) * 1000).toISOString().replace(".000", "");

/** A pod's past, in seconds ago. */
interface Past {
  /** Since when its container runs. A container without that waits for its next start. */
  readonly runs?: number;
  /** Since when it is Ready. */
  readonly ready?: number;
  readonly restarts?: number;
  readonly lastRun?: readonly [from: number, to: number, reason?: string];
  readonly sandbox?: number;
  readonly deleted?: number;
  readonly minReady?: number;
  readonly isSidecar?: boolean;
}

function podOf({ runs, ready, restarts = 0, lastRun, sandbox = 1e5, ...past }: Past): object {
  const terminated = lastRun && {
    startedAt: ago(lastRun[0]),
    finishedAt: ago(lastRun[1]),
    reason: lastRun[2] ?? "Error",
  };
  const state = runs === undefined ? { waiting: {} } : { running: { startedAt: ago(runs) } };
  const conditions = [
    { type: "Ready", status: ready ? "True" : "False", lastTransitionTime: ago(ready ?? 1) },
    { type: "PodReadyToStartContainers", status: "True", lastTransitionTime: ago(sandbox) },
  ];
  const containers = [{ state, restartCount: restarts, lastState: { terminated } }];
  return {
    metadata: { namespace: "a", name: "b", deletionTimestamp: past.deleted && ago(past.deleted) },
    spec: { containers: [] },
    status: {
      conditions,
      [past.isSidecar ? "initContainerStatuses" : "containerStatuses"]: containers,
    },
    minReady: past.minReady,
  };
}

const cases: Readonly<Record<string, readonly [Past, "serves" | "starts" | "is sick"]>> = {
  "has just passed its probe": [{ runs: 10, ready: 1 }, "serves"],
  "has run for a moment": [{ runs: 2, ready: 2 }, "starts"],
  "is within minReadySeconds": [{ runs: 40, ready: 29, minReady: 30 }, "starts"],
  "is past minReadySeconds": [{ runs: 40, ready: 30, minReady: 30 }, "serves"],
  "has crashed once": [{ runs: 15, ready: 15, restarts: 1, lastRun: [33, 16] }, "starts"],
  flaps: [{ runs: 15, ready: 15, restarts: 2, lastRun: [42, 25] }, "is sick"],
  "has a sidecar that flaps": [
    { runs: 15, ready: 15, restarts: 2, lastRun: [42, 25], isSidecar: true },
    "is sick",
  ],
  "is in CrashLoopBackOff": [{ restarts: 9, lastRun: [18, 1] }, "is sick"],
  "has outlasted its last run": [{ runs: 12, ready: 12, restarts: 2, lastRun: [23, 22] }, "serves"],
  "has run for a minute": [{ runs: 60, ready: 60, restarts: 2, lastRun: [400, 70] }, "serves"],
  "crashed long ago, and is unready now": [
    { runs: 9000, restarts: 2, lastRun: [9020, 9010] },
    "starts",
  ],
  "has crashed after a long run": [{ runs: 6, ready: 6, restarts: 9, lastRun: [700, 7] }, "serves"],
  "has lost its sandbox in a reboot": [
    { runs: 6, ready: 6, restarts: 4, lastRun: [100, 30], sandbox: 7 },
    "serves",
  ],
  "was found dead after a reboot": [
    { runs: 6, ready: 6, restarts: 4, lastRun: [100, 9, "Unknown"] },
    "serves",
  ],
  "has dates from a clock that was a year ahead": [{ runs: -3e7, ready: -3e7 }, "serves"],
  "has a long grace period": [{ runs: 900, ready: 900, deleted: -3000 }, "starts"],
  "is stuck in Terminating": [{ runs: 900, ready: 900, deleted: 301 }, "is sick"],
};

it("a pod serves when it has stayed Ready, and is only awaited while that may help", () => {
  const filter = `def now: ${now}; ${textOf("survey")} map_values(
    {owners: {"a/Pod/b": {minReady}}} as $cluster | null as $rules | ${textOf("health")}
    pod_entry("").pod | if is_serving then "serves" elif is_starting then "starts" else "is sick" end)`;
  const entries = Object.entries(cases);
  const pods = Object.fromEntries(entries.map(([name, [past]]) => [name, podOf(past)]));
  const env = { ...process.env, TZ: "UTC" };
  const said = execFileSync("jq", [filter], { input: JSON.stringify(pods), encoding: "utf8", env });
  expect(JSON.parse(said)).toEqual(
    Object.fromEntries(entries.map(([name, [, state]]) => [name, state])),
  );
});
