import { execFileSync } from "node:child_process";

import type { Action } from "../../../components/plan/plan";
import type { Service } from "../../../components/steps/definition";
import {
  judgeGap,
  judgeOutages,
  judgeOutcome,
  judgeRestarts,
  judgeSettings,
  judgeWrites,
  type Restarts,
} from "../../e2e/support/operator/judge";
import { hostLookIn, lookScript, objectsIn } from "../../e2e/support/operator/look";
import {
  home,
  memberAt,
  withInterruptible,
  withMembers,
  withSetting,
} from "../../e2e/support/operator/wish";

describe("the outcome", () => {
  const plan = {
    cluster: "x",
    actions: [],
    needsApproval: [],
    warnings: [],
    refusals: [{ problem: "p", fix: "f" }],
  };
  const run = { code: 1, output: "nothing was changed", plan, interrupted: false };

  it("of a refusal has no step", () => {
    expect(judgeOutcome(run, home)).toEqual([]);
    const output = `${run.output}\n ~  command:remote:Command cluster-lb-configure updating (0s)`;
    expect(judgeOutcome({ ...run, output }, home)).toEqual([
      "refused, but steps ran: lb-configure",
    ]);
  });

  it("of a green run has a plan, and no bad value", () => {
    const green = { ...run, code: 0, plan: undefined };
    expect(judgeOutcome(green, withSetting(home, "scheduler", "wrong"))).toEqual([
      "the run has written no plan",
      "green with a bad value of scheduler",
    ]);
  });

  it("of a green run has ended each turn that it has begun", () => {
    const output = ["begin-update-cp1", "end-update-cp1", "begin-update-w1"]
      .map((name) => ` +  command:remote:Command cluster-${name} creating (0s)`)
      .join("\n");
    expect(
      judgeOutcome({ ...run, code: 0, output, plan: { ...plan, refusals: [] } }, home),
    ).toEqual(["green, but the turn of begin-update-w1 has not ended"]);
  });
});

describe("an application without a Ready pod", () => {
  const outages = [{ application: "a/shop", from: 1000, until: 3500 }];
  const text = "a/shop had no Ready pod for 2.5 s from 00:00:01 UTC";
  const notice = "in the turn of w1, the Deployment a/shop pauses";

  it("is a finding, unless the file allows it", () => {
    expect(judgeOutages(outages, [home], "").findings).toEqual([text]);
    expect(judgeOutages(outages, [withInterruptible(home, ["a/shop"])], "").findings).toEqual([]);
  });

  it("is a note after a notice, but only with a single node for pods", () => {
    expect(judgeOutages(outages, [home], notice)).toEqual({
      findings: [],
      notes: [`${text}, after a notice`],
    });
    const grown = { ...home, members: [...home.members, memberAt(22)] };
    expect(judgeOutages(outages, [grown], notice).findings).toEqual([text]);
  });
});

describe("restarts", () => {
  const before = "life kubelet k\nlife kube-apiserver 1 a\nlife kube-scheduler 2 s";
  const naming = (field: "restarts" | "mayRestart", service: Service): Action[] => [
    {
      kind: "restart",
      text: "",
      hosts: [],
      restarts: [],
      mayRestart: [],
      apiAway: false,
      needsApproval: [],
      [field]: [{ host: "cp1", service }],
    },
  ];
  const judged = (changed: string, more: Partial<Restarts> = {}): readonly string[] =>
    judgeRestarts({
      before: { 11: hostLookIn(before) },
      after: { 11: hostLookIn(`${before}\n${changed}`) },
      hosts: [memberAt(11)],
      ...{
        actions: [],
        lingering: [],
        isGreen: true,
        etcdWasShaken: false,
        majorityWasLost: false,
      },
      ...more,
    });

  it("must be named, unless a fault has hit the host", () => {
    expect(judged("life kubelet l")).toEqual([
      "kubelet on cp1 has restarted, which the plan does not name",
    ]);
    expect(judged("life kubelet l", { actions: naming("mayRestart", "kubelet") })).toEqual([]);
    expect(judged("life kubelet l", { hosts: [] })).toEqual([]);
  });

  it("must happen in a green run if the plan is sure of them", () => {
    const actions = naming("restarts", "kubelet");
    expect(judged("", { actions })).toEqual([
      "kubelet on cp1 has not restarted, although the plan says so",
    ]);
    expect(judged("", { actions, isGreen: false })).toEqual([]);
    expect(judged("", { actions: naming("mayRestart", "kubelet") })).toEqual([]);
  });

  it("of a scheduler are a lost lease only in the same pod, and beside a cause", () => {
    const actions = naming("restarts", "kube-apiserver");
    const api = "life kube-apiserver 3 b\n";
    expect(judged(`${api}life kube-scheduler 4 s`, { actions })).toEqual([]);
    expect(judged(`${api}life kube-scheduler 4 t`, { actions })).toHaveLength(1);
    expect(judged("life kube-scheduler 4 s")).toHaveLength(1);
  });
});

describe("the running settings", () => {
  const wish = { members: [memberAt(11)], settings: {} };
  const node = (name: string): object => ({
    kind: "Node",
    metadata: { name },
    status: { capacity: { pods: "110" } },
  });
  const objects = (...items: object[]) => objectsIn(JSON.stringify({ items }));
  const look = {
    11: hostLookIn("value configSyncPeriod=15m0s\nvalue kube-apiserver --event-ttl=2h"),
  };

  it("are those of the file, also when the file has lost one", () => {
    expect(
      judgeSettings(withSetting(wish, "API server", "2h"), look, objects(node("cp1")), []),
    ).toEqual([]);
    const addon = { kind: "ConfigMap", metadata: { name: "notes" }, data: { value: "first" } };
    expect(judgeSettings(wish, look, objects(node("cp1"), node("w1"), addon), [])).toEqual([
      "the Node w1 exists, but the file does not have it",
      "API server on cp1 is 2h instead of unset",
      "add-on notes is first instead of unset",
    ]);
  });

  it("do not count for a host in maintenance, or under a fault", () => {
    expect(judgeSettings(wish, look, objects(), [])).toContain("cp1 has no Node");
    expect(judgeSettings(wish, look, objects(), [11])).toEqual([]);
    expect(
      judgeSettings(withMembers(wish, [11], { maintenance: true }), look, objects(), []),
    ).toEqual([]);
  });

  it.each([
    { spec: { unschedulable: true } },
    { metadata: { name: "cp1", annotations: { "kubeadm-ha/turn": "{}" } } },
  ])("leave no Node with %j", (more) => {
    expect(judgeSettings(wish, look, objects({ ...node("cp1"), ...more }), [])).toContain(
      "cp1 is still cordoned, or in a turn",
    );
  });

  it("are read by a valid script", () => {
    expect(execFileSync("bash", ["-n", "-c", lookScript], { encoding: "utf8" })).toBe("");
  });
});

describe("the client's writes", () => {
  const writes = Array.from({ length: 60 }, (_, i) => ({
    key: `w-${i}`,
    start: i * 1000,
    end: i * 1000 + 10,
    status: 201,
  }));
  const judged = (isGone: (i: number) => boolean, rewind?: Parameters<typeof judgeWrites>[2]) =>
    judgeWrites(writes, new Set(writes.filter((_, i) => !isGone(i)).map(({ key }) => key)), rewind)
      .findings;
  const rewind = { keepsUntil: 10_000, undoes: [12_000, 30_000] } as const;
  const isUndone = (i: number): boolean => i > 10 && i < 35;

  it("are all stored", () => {
    expect(judged(() => false)).toEqual([]);
    expect(judged((i) => i === 5)).toEqual(["1 acknowledged writes are lost, first w-5"]);
  });

  it("are lost by a restore only between the snapshot and the restore, and there for sure", () => {
    expect(judged(isUndone, rewind)).toEqual([]);
    expect(judged((i) => isUndone(i) || i === 5 || i === 50, rewind)).toEqual([
      "2 acknowledged writes are lost, first w-5",
    ]);
    expect(judged(() => false, rewind)).toEqual([expect.stringContaining("survived the restore")]);
  });

  it("have no gap of ten seconds", () => {
    expect(judgeGap(writes, 0, 60_000)).toEqual([]);
    expect(judgeGap(writes.slice(0, 41), 0, 60_000)).toEqual([
      "the API was away for 20 s from 00:00:40 UTC, unannounced",
    ]);
  });
});
