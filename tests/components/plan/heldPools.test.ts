import { planMarkdown, planText } from "../../../components/plan/text";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { standardInput } from "../../support/product";
import { withPools } from "../../support/stackFile";

/** w1 is in no pool, and the others are in the pool `db`. */
const file = (version: string, kubeletVersion?: string, members = 2) => ({
  ...withPools(
    [{ name: "db", ...(kubeletVersion && { kubeletVersion }) }],
    [{}, ...Array.from({ length: members }, () => ({ pool: "db" }))],
  ),
  kubernetes: { version },
});
const changed = (state: State, next: State) =>
  Object.keys(next)
    .filter((name) => next[name].stdin !== state[name]?.stdin)
    .sort();
const planOf = async (state: State, next: object) => (await beginRun(state, next)).plan;
const lines = async (state: State, next: object) =>
  planText(await planOf(state, next))
    .split("\n  ")
    .slice(1);

let old: State, held: State, farBehind: State;
beforeAll(async () => {
  old = await stateAfter(file("1.34.3"));
  held = await stateAfter(file("1.35.4", "1.34.3"));
  farBehind = await stateAfter(file("1.37.2", "1.34.3"));
});

describe("the steps", () => {
  const of = (state: State, step: string) =>
    standardInput({ inputs: state[step] } as any).parameters;

  it("do not run for a kubeletVersion that is the cluster's", async () => {
    expect(changed(old, await stateAfter(file("1.34.3", "1.34.3")))).toEqual([]);
    expect(await planOf(old, file("1.34.3", "1.34.3"))).toEqual(await planOf(old, file("1.34.3")));
  });

  it("give a held worker the pool's kubelet, and everything else of the cluster's version", () => {
    const versions = { KUBERNETES_VERSION: "1.34.3", CLUSTER_VERSION: "1.37.2" };
    expect(of(farBehind, "w2-prepare")).toMatchObject({
      ...versions,
      KUBERNETES_REPOSITORY: "https://pkgs.k8s.io/core:/stable:/v1.37/deb/",
      KUBELET_REPOSITORY: "https://pkgs.k8s.io/core:/stable:/v1.34/deb/",
      SANDBOX_IMAGE: "registry.k8s.io/pause:3.10.1",
      KUBEADM_CONFIG: expect.stringContaining("kubernetesVersion: v1.37.2"),
    });
    expect(of(farBehind, "w2-update")).toMatchObject(versions);
    expect(of(farBehind, "verify")["HELD_KUBELETS"]).toBe("w2 v1.34.3\nw3 v1.34.3\n");
    expect(of(farBehind, "w1-update")).not.toHaveProperty("CLUSTER_VERSION");
  });

  it("require cgroup v2 and containerd 2 only where the kubelet does", async () => {
    expect(of(held, "w1-preflight")["CGROUP_V1"]).toBe("refused");
    expect(of(held, "w2-preflight")["CGROUP_V1"]).toBe("accepted");
    const kubernetes = { version: "1.39.0", allowUnknownMinor: 39 };
    const newest = await stateAfter({ ...file("1.39.0", "1.38.0"), kubernetes });
    const lowest = (host: string) =>
      ["preflight", "prepare"].map((step) => of(newest, `${host}-${step}`)["LOWEST_CONTAINERD"]);
    expect([lowest("w1"), lowest("w2")]).toEqual([
      ["2.0", "2.0"],
      [undefined, undefined],
    ]);
  });

  it("run only on the pool's workers when it follows", async () => {
    const steps = changed(held, await stateAfter(file("1.35.4")));
    expect(steps.filter((name) => !/^w[23]-/.test(name))).toEqual(["verify"]);
    expect(steps).toEqual(expect.arrayContaining(["w2-prepare", "w2-update", "w3-update"]));
  });
});

describe("the plan", () => {
  const holds = "hold the pool db behind the control planes: 2 kubelets at 1.34.3";

  it("of an upgrade drains no worker of a held pool", async () => {
    const plan = await planOf(old, file("1.35.4", "1.34.3"));
    expect(await lines(old, file("1.35.4", "1.34.3"))).toEqual([
      expect.stringMatching(/^take Kubernetes from 1.34.3 to 1.35.4 on cp1 and w1, .* is drained/),
      "take kubeadm, kubectl and kube-proxy from 1.34.3 to 1.35.4 on w2 and w3; that drains no node, but restarts a kubelet if kubeadm changes its files",
      holds,
    ]);
    expect(plan.actions[1]).toMatchObject({
      restarts: ["w2", "w3"].map((host) => ({ host, service: "kube-proxy" })),
      mayRestart: ["w2", "w3"].map((host) => ({ host, service: "kubelet" })),
    });
    expect(plan.behind).toEqual([{ pool: "db", kubeletVersion: "1.34.3", hosts: ["w2", "w3"] }]);
    expect(planMarkdown(plan)).toContain(`- ${holds}`);
  });

  it("of a patch release restarts no held kubelet", async () => {
    expect((await planOf(held, file("1.35.5", "1.34.3"))).actions[1]).toMatchObject({
      text: "take kubeadm, kubectl and kube-proxy from 1.35.4 to 1.35.5 on w2 and w3",
      mayRestart: [],
    });
  });

  it("shows the pool when nothing changes, and when it gets a worker", async () => {
    expect(await lines(held, file("1.35.4", "1.34.3"))).toEqual([
      holds,
      "restart none of the cluster's services, and erase nothing",
    ]);
    expect((await lines(held, file("1.35.4", "1.34.3", 3))).slice(0, 3)).toEqual([
      "add the worker w4",
      "change the firewall of lb1, cp1, w1, w2 and w3: admit 192.168.1.104",
      holds.replace("2 kubelets", "3 kubelets"),
    ]);
  });

  it("drains a pool that follows by three minor versions, and leaves kube-proxy alone", async () => {
    const plan = await planOf(farBehind, file("1.37.2"));
    expect(plan).not.toHaveProperty("behind");
    expect(plan.refusals).toEqual([]);
    expect(plan.actions).toMatchObject([
      {
        text: "take the kubelet from 1.34.3 to 1.37.2 on w2 and w3, one at a time; each node is drained",
        restarts: ["w2", "w3"].map((host) => ({ host, service: "kubelet" })),
      },
    ]);
  });

  it("drains no pool that gets a patch release of its own", async () => {
    expect((await lines(held, file("1.35.4", "1.34.4")))[0]).toBe(
      "take the kubelet from 1.34.3 to 1.34.4 on w2 and w3, one at a time",
    );
  });
});

describe("the plan refuses", () => {
  it("an older minor version for a pool, and an upgraded worker in a held pool", async () => {
    const { refusals } = await planOf(old, file("1.34.3", "1.33.4"));
    expect(refusals).toEqual([
      {
        problem: expect.stringContaining("the kubelet on w2 and w3 has 1.34.3 already"),
        fix: "set that kubeletVersion to 1.34.3 or later, or put w2 and w3 into another pool",
      },
    ]);
    const moved = edited(file("1.35.4", "1.34.3"), (one) => (one.workers[0].pool = "db"));
    expect((await planOf(held, moved)).refusals).toMatchObject([
      { problem: expect.stringContaining("the kubelet on w1 has 1.35.4 already") },
    ]);
  });

  it.each([undefined, "1.35.4"])(
    "control planes that outrun a pool that follows to %s",
    async (to) => {
      expect((await planOf(farBehind, file("1.38.0", to))).refusals).toMatchObject([
        { fix: expect.stringMatching(/^take two runs: first upgrade w2 and w3 to 1.35 or later/) },
      ]);
    },
  );

  it("no worker that catches up with control planes that have their version", async () => {
    const newest = await stateAfter(file("1.38.0"));
    const returned = { ...newest, "w2-update": old["w2-update"] };
    expect((await planOf(returned, file("1.38.0"))).refusals).toEqual([]);
  });
});
