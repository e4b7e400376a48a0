// Faults that come and go, or that only slow things down: lossy links, cuts, and slow disks.
import type { HostFacts } from "../../../cli/shared/health/facts";
import { partFactsIn } from "../../../cli/shared/health/partAnswer";
import type { Status } from "../../../cli/shared/health/status";
import { waitForHealth } from "../../../cli/shared/health/waitForHealth";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const file = stackFile({}, { backup: { enabled: false } });
let cluster: ObservedCluster;
beforeEach(() => {
  cluster = new ObservedCluster(file);
  jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed"));
});
afterEach(() => jest.restoreAllMocks());

/** Returns the status with its causes. @param diagnoses what the step `diagnose` prints on each host. */
function diagnosed(diagnoses: Record<string, string> = {}): Promise<Status> {
  const hosts: Pick<StackHosts, "run"> = {
    run: async (host, step) =>
      step === "diagnose"
        ? (diagnoses[host] ?? "")
        : JSON.stringify({ ...cluster.factsOf(host), certificatesExpire: Date.now() }),
  };
  const settings = { spec: { ...specOf(file), name: "prod" } } as StackSettings;
  return waitForHealth({ settings, state: jest.fn(), history: jest.fn() }, hosts, 0, {
    causes: {},
  });
}

describe("a lossy link", () => {
  const fix = "\n  fix: check its cable, its network card and its port on the switch";
  /** Lets each control plane node ping all other nodes. */
  function ping(lossOf: (from: string, to: string) => number): void {
    for (const from of ["cp1", "cp2", "cp3"]) {
      const targets = ["cp1", "cp2", "cp3", "w1", "w2"].filter((to) => to !== from);
      const pingLoss = Object.fromEntries(targets.map((to) => [to, lossOf(from, to)]));
      cluster.change(from, { pingLoss });
    }
  }
  const badAt = (host: string) => (from: string, to: string) =>
    [from, to].includes(host) ? 55 : 0;

  it("of a load balancer is a problem", () => {
    expect(cluster.change("lb1", { link: "lossy" }).problems()).toEqual([
      expect.stringContaining(
        `LinkLossy: lb1: its link loses packets (keepalived's check has found that)${fix}`,
      ),
    ]);
  });

  it("that recovers is a past event", () => {
    cluster.change("lb1", { link: "recovering" }).change("lb2", { link: "good" });
    expect(cluster.status().state).toBe("healthy");
    expect(cluster.picture()).toMatch(/last hour +the link of lb1 lost packets until a moment ago/);
  });

  it.each(["w1", "cp1"])("of %s is found by pings, and no other host is blamed", (host) => {
    ping(badAt(host));
    expect(cluster.problems()).toEqual([
      expect.stringContaining(
        `LinkLossy: ${host}: its link loses packets (55 % of the pings to it got no answer)${fix}`,
      ),
    ]);
  });

  it("is named although the login to its host fails", () => {
    ping(badAt("cp1"));
    expect(cluster.silence("cp1").problems()).toContainEqual(
      expect.stringContaining("LinkLossy: cp1: its link loses packets"),
    );
  });

  it.each<[string, (from: string, to: string) => number]>([
    ["a single lost ping", (_, to) => (to === "w1" ? 5 : 0)],
    ["loss on one path", (from, to) => (from === "cp1" && to === "w1" ? 40 : 0)],
    ["loss on all paths", () => 30],
  ])("is not inferred from %s", (_, lossOf) => {
    ping(lossOf);
    expect(cluster.problems()).toEqual([]);
  });

  it("gets no advice to repair what has only timed out, unlike real damage", async () => {
    ping(badAt("cp1"));
    cluster.change("cp1", { apiServerReady: false });
    const timedOut = await diagnosed({ cp1: "etcd\tdown\tetcd is not ready\t\n" });
    expect(JSON.stringify(timedOut)).not.toContain("repair");
    expect(timedOut.problems[1]?.fix).toBe("mend the link of cp1, which loses packets");
    const full = await diagnosed({ cp1: "disk\tdisk-full\t/var is full\t\n" });
    expect(full.causes).toMatchObject([{ host: "cp1", code: "disk-full" }]);
  });
});

describe("a host that has come and gone", () => {
  const silent = (node: string, count: number, first: number, last: number): ObservedCluster =>
    cluster.read(() => ({ silences: [{ node, count, first, last }] }));
  const takeOuts = (...ages: number[]): HostFacts => ({
    takeOuts: ages.map((age) => ({ server: "cp3", age })),
  });

  it("is named with each cut once, however many guards saw it, and the cluster is healthy", () => {
    silent("cp3", 3, 600, 240)
      .change("lb1", takeOuts(900, 750, 610, 400, 250))
      .change("lb2", takeOuts(898, 751, 612, 400, 249));
    expect(cluster.status()).toMatchObject({
      state: "healthy",
      pastEvents: [
        { host: "cp3", kind: "not-ready", count: 3, last: "2027-03-01T11:56:00.000Z" },
        { host: "cp3", kind: "taken-out", count: 5, last: "2027-03-01T11:55:51.000Z" },
      ],
    });
    expect(cluster.picture()).toMatch(
      /last hour +cp3 was not Ready 3 times, last 4 min ago\n +cp3 failed a guard's checks 5 times, last 4 min ago\n/,
    );
  });

  it.each<[string, () => unknown]>([
    ["that was more than an hour ago", () => silent("w1", 1, 3700, 3700)],
    ["the stack does not have it", () => silent("w1\n  fix: run this", 1, 60, 60)],
    [
      "a run has restarted its server",
      () =>
        cluster
          .change("lb1", takeOuts(500))
          .change("cp3", { changes: [{ began: 520, ended: 470 }] }),
    ],
    [
      "a maintenance has rebooted it",
      () => silent("cp3", 1, 400, 400).change("cp3", { changes: [{ began: 472, ended: 470 }] }),
    ],
  ])("is not named if %s", (_, arrange) => {
    arrange();
    expect(cluster.status()).not.toHaveProperty("pastEvents");
  });

  it.each([
    ["a repair has followed", "cp3", { began: 450, ended: 400 }],
    ["another host was changed before", "cp1", { began: 600, ended: 560 }],
  ])("is named although %s", (_, host, change) => {
    cluster.change("lb1", takeOuts(500)).change(host, { changes: [change] });
    expect(cluster.picture()).toContain("cp3 failed a guard's checks once, 8 min ago");
  });

  it("a worker reports its own changes, but takes no other host out", () => {
    const changes = [{ began: 9, ended: 8 }];
    expect(partFactsIn(JSON.stringify({ changes, ...takeOuts(5) }))).toEqual({ changes });
  });

  it("is not blamed on the pod network's settings", () => {
    silent("w1", 3, 600, 60).changePods("kube-flannel-ds", { ready: false }, "w1", "w2");
    const [cut, other] = cluster.problems();
    expect(cut).toBe(
      `NodeNetworkDown: kube-flannel-ds is not ready on w1, which was cut off from the cluster in the last hour
  fix: check that host's link; if the pod does not recover within five minutes, run \`kubectl -n kube-system delete pod kube-flannel-ds-w1\``,
    );
    expect(other).toBe("NodeNetworkDown: kube-flannel-ds is not ready on w2");
  });
});

describe("a slow disk", () => {
  const notReady = "etcd\tdown\tetcd is not ready\t\n";
  const flushes = (cpusFree: boolean, ...times: number[]): void =>
    times.forEach((slowEtcdDisk, i) => cluster.change(`cp${i + 1}`, { slowEtcdDisk, cpusFree }));

  it("is named, and is no problem while all servers answer", () => {
    expect(cluster.status()).not.toHaveProperty("slowDisks");
    flushes(true, 48);
    expect(cluster.status()).toMatchObject({
      problems: [],
      slowDisks: [{ host: "cp1", milliseconds: 48 }],
    });
    expect(cluster.picture()).toMatch(/slow disk +etcd's disk on cp1 takes 48 ms .*#etcddiskslow/);
  });

  it.each<[boolean, number[], string[]]>([
    [false, [60, 45, 90], []],
    [false, [420, 300, 350], []],
    [false, [90], []],
    [false, [401, 45, 60], ["cp1"]],
    [true, [300, 310, 290], ["cp1", "cp2", "cp3"]],
  ])("with free processors (%s) and flushes of %j ms is named on %j", (free, times, hosts) => {
    flushes(free, ...times);
    expect((cluster.status().slowDisks ?? []).map(({ host }) => host)).toEqual(hosts);
  });

  it.each<[string, Record<string, string>]>([
    ["its host", { cp1: notReady }],
    ["the followers, too,", { cp1: notReady, cp2: notReady }],
    ["nobody", {}],
  ])("of the leader is the only cause if %s finds etcd not ready", async (_, diagnoses) => {
    flushes(false, 401);
    cluster.slow("cp1", "apiServerReady").slow("cp2", "apiServerReady");
    expect((await diagnosed(diagnoses)).causes).toEqual([
      {
        ...{ host: "cp1", part: "etcd", code: "slow-disk", error: null, command: null },
        text: "etcd waits for its disk, which takes 401 ms to flush a write",
        fix: expect.stringMatching(/^move the programs that write much off this disk/) as string,
      },
    ]);
  });

  it("is the fix for the API server beside it that is not ready, or that a guard has taken out", () => {
    flushes(false, 401);
    const fix = expect.stringMatching(/^etcd waits for its disk on cp1: move the/) as string;
    cluster.change("lb1", { takenOut: [{ guard: "api", server: "cp1", reason: "unhealthy" }] });
    expect(cluster.status().problems).toMatchObject([{ name: "ServerTakenOut", fix }]);
    cluster.change("cp1", { apiServerReady: false });
    expect(cluster.status().problems).toMatchObject([{ name: "ApiServerDown", fix }]);
  });

  it("does not explain another member that has stopped", async () => {
    flushes(true, 401);
    cluster.change("cp2", { etcd: undefined });
    const { causes } = await diagnosed({ cp2: "etcd\tdown\tetcd does not run\t\n" });
    expect(causes).toMatchObject([{ host: "cp2", command: "kubeadm-ha repair cp2" }]);
  });

  it("of a follower does not explain the fault of another host's API server", async () => {
    cluster.change("cp3", { slowEtcdDisk: 401 }).change("cp2", { apiServerReady: false });
    const { causes } = await diagnosed({ cp2: "kube-apiserver\tdown\tit is not ready\t\n" });
    expect(causes).toMatchObject([{ host: "cp2", code: "down" }]);
  });
});
