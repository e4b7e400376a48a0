import { withOwnSettings, type OwnSettingsOf } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

const problems = (own: OwnSettingsOf, failover = "fast"): string[] =>
  problemsOf({ ...withOwnSettings(own), failover });
const lease = (nodeLeaseDurationSeconds: number) => ({ kubelet: { nodeLeaseDurationSeconds } });
const timers = (extraArgs: object) => ({ cluster: { controllerManager: { extraArgs } } });
const grace = (time: string) => timers({ "node-monitor-grace-period": time });

it.each<[string, OwnSettingsOf]>([
  ["no own timers", {}],
  ["the shortest grace period", { kubernetes: grace("14s") }],
  ["the longest Lease", { w1: lease(16) }],
  ["a long Lease with a long grace period", { kubernetes: { ...lease(60), ...grace("1m") } }],
])("accepts %s", (_, own) => {
  expect(problems(own)).toEqual([]);
});

it.each<[string, OwnSettingsOf, string, string, number]>([
  [
    "a grace period that a leader without the API outlasts",
    { kubernetes: grace("13s") },
    "cp1",
    "cp1",
    14,
  ],
  ["one node's own grace period", { cp2: grace("13500ms") }, "cp2", "cp1", 14],
  ["a Lease that is longer than the grace period", { kubernetes: lease(17) }, "cp1", "cp1", 17],
  ["one worker's own Lease", { w1: lease(40) }, "cp1", "w1", 40],
  ["the Lease 0, which means 40", { kubernetes: lease(0) }, "cp1", "cp1", 40],
  [
    "a later end of a leader",
    { kubernetes: timers({ "leader-elect-renew-deadline": "13s" }) },
    "cp1",
    "cp1",
    17,
  ],
])("refuses %s", (_, own, judge, judged, least) => {
  expect(problems(own)).toEqual([
    expect.stringMatching(
      `^failover: healthy nodes would lose their pods: the controller manager on ${judge} .* the kubelet on ${judged} .* at least ${least}s,`,
    ),
  ]);
  expect(problems(own, "default")).toEqual([]);
});

it("refuses another value", () => {
  expect(problems({}, "faster")).toEqual([expect.stringMatching(/^failover: .*fast/)]);
});
