// The setting `failover` through whole runs: what the plan says, which steps run, and in which order.
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { plan as register, standardInput } from "../../support/product";
import { expectOrder, up, type Run } from "../../support/runs";
import { agent, hosts, stackFile, type Shape } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: () => Promise.resolve(),
}));

const fileOf = (more: object = {}, shape: Partial<Shape> = {}) =>
  stackFile({ balancers: 2, virtualIp: true, workers: 1, ...shape }, { ...agent, ...more });
const fastAt = (version: string, rollback?: object) =>
  fileOf({ failover: "fast", kubernetes: { version, ...(rollback && { rollback }) } });
const [usual, fast] = [fileOf(), fastAt("1.37.2")];
const moves = ["cp1", "cp2", "cp3"].map((name) => `${name}-use-load-balancer`);
const toBalancer =
  "point the kubelet and the controller manager of cp1, cp2 and cp3 at the load balancer";

/** What a run says of the failover, and the nodes whose turns it has for their servers. */
async function planOf(state: State, file: object) {
  const { plan, rollout } = await beginRun(state, file);
  expect(plan.refusals).toEqual([]);
  return {
    lines: plan.actions
      .map(({ text }) => text)
      .filter((text) => /fast failover|DNS server|^point the/.test(text)),
    warnings: plan.warnings
      .map(({ problem, fix }) => `${problem}; ${fix}`)
      .filter((text) => /failover|DNS server/.test(text)),
    turns: rollout.turns
      .filter(({ step }) => step === "use-load-balancer")
      .map(({ node }) => node)
      .join(" "),
  };
}
const nothing = { lines: [], warnings: [], turns: "" };

let withoutIt: State;
let withIt: State;
beforeAll(async () => {
  jest.spyOn(console, "warn").mockImplementation();
  withoutIt = await stateAfter(usual);
  withIt = await stateAfter(fast);
});

it("a new cluster, an unchanged one and a new node need no line and no turn", async () => {
  expect(await planOf({}, fast)).toEqual(nothing);
  expect(await planOf(withIt, fast)).toEqual(nothing);
  expect(await planOf(withIt, { ...fast, controlPlanes: hosts("cp", 5, 20) })).toEqual(nothing);
  expect(await planOf(withoutIt, { ...usual, failover: "default" })).toEqual(nothing);
  expect(Object.keys(withoutIt).filter((name) => name.includes("use-load-balancer"))).toEqual([]);
});

it("switching on moves one node after the other, between the add-ons and the workers", async () => {
  expect(await planOf(withoutIt, fast)).toEqual({
    lines: [
      toBalancer,
      "give each node a DNS server of its own",
      expect.stringMatching(
        /^switch the fast failover on: .* after 16 s, .* 30 s later; pods that exist keep/,
      ),
    ],
    warnings: [],
    turns: "cp1 cp2 cp3",
  });
  const run = await up(withoutIt, fast);
  const turns = ["cp1", "cp2", "cp3"].flatMap((name) => [
    `begin-use-load-balancer-${name}`,
    `${name}-use-load-balancer`,
    `end-use-load-balancer-${name}`,
  ]);
  expectOrder(run, "cp3-update", "addons", ...turns, "w1-update", "verify");
  expect(standardInput(run.command(moves[0]!)).parameters["FAILOVER_SERVER"]).toBe(
    "192.168.1.9:6443",
  );
});

it("switching off takes the components home, once", async () => {
  expect(await planOf(withIt, usual)).toEqual({
    lines: [
      expect.stringMatching(/^point the kubelet .* cp1, cp2 and cp3 at their own API server$/),
      expect.stringMatching(/^switch the fast failover off: .* after 50 s, .* 300 s later/),
      expect.stringMatching(/^remove the nodes' own DNS servers/),
    ],
    warnings: [],
    turns: "cp1 cp2 cp3",
  });
  const run = await up(withIt, usual);
  expect(run.ran).toEqual(expect.arrayContaining(moves));
  expect(standardInput(run.command(moves[0]!)).parameters).not.toHaveProperty("FAILOVER_SERVER");
  const upgrade = edited(usual, (file) => (file.kubernetes.version = "1.37.3"));
  expect(await planOf(run.state, upgrade)).toEqual(nothing);
});

describe("a control plane node in maintenance", () => {
  const away = edited(fast, (file) => (file.controlPlanes[2].maintenance = true));
  const movesIn = ({ ran }: Run): string[] => ran.filter((name) => moves.includes(name));

  it("lets the others choose again when it is back", async () => {
    expect(await planOf(withIt, away)).toEqual(nothing);
    const { state } = await up(withIt, away);
    expect((await planOf(state, fast)).turns).toBe("cp1 cp2");
    expect(movesIn(await up(state, fast))).toEqual(moves.slice(0, 2));
  });

  it("gets the setting when it is back, if that was switched on meanwhile", async () => {
    expect((await planOf(withoutIt, away)).turns).toBe("cp1 cp2");
    const run = await up(withoutIt, away);
    expect(run.command(moves[2]!).inputs).not.toHaveProperty("create");
    expect((await planOf(run.state, fast)).turns).toBe("cp1 cp2 cp3");
    expect(movesIn(await up(run.state, fast))).toEqual(moves);
  });
});

it("a move of the endpoint warns of what a dead one would cost", async () => {
  const moved = edited(fast, (file) => {
    file.formerLoadBalancer = { ...file.loadBalancer, endpoint: "192.168.1.9" };
    file.loadBalancer = { kind: "existing", endpoint: "api.example.com" };
  });
  const { plan } = await beginRun(withIt, moved);
  expect(plan.warnings.map(({ problem }) => problem)).toContainEqual(
    expect.stringMatching(/^if the former endpoint is dead, .* later than 46 s /),
  );
});

it("the upgrade to 1.34 adds the DNS servers, and its rollback removes them", async () => {
  const [former, next, back] = [
    fastAt("1.33.7"),
    fastAt("1.34.3"),
    fastAt("1.33.7", { from: "1.34.3" }),
  ];
  const tooOld = [expect.stringMatching(/^before Kubernetes 1.34 the nodes get no DNS server/)];
  expect(await planOf({}, former)).toEqual({ ...nothing, warnings: tooOld });
  const { state } = await up({}, former);
  expect(await planOf(state, former)).toEqual(nothing);
  expect(await planOf(state, next)).toEqual({
    lines: [toBalancer, "give each node a DNS server of its own"],
    warnings: [],
    turns: "cp1 cp2 cp3",
  });
  const upgraded = (await up(state, next)).state;
  expect(await planOf(upgraded, back)).toEqual({
    lines: [toBalancer, expect.stringMatching(/^remove the nodes' own DNS servers/)],
    warnings: tooOld,
    turns: "cp1 cp2 cp3",
  });
  expectOrder(await up(upgraded, back), "addons", "w1-update", "cp3-update", ...moves, "verify");
}, 180_000);

it.each<[string, object, Partial<Shape>, RegExp]>([
  [
    "one load balancer",
    {},
    { balancers: 1 },
    /a failure of the only load balancer .* after 16 s.*; give the cluster several/,
  ],
  [
    "an existing load balancer",
    { loadBalancer: { kind: "existing", endpoint: "api.example.com" } },
    {},
    /a failure of your load balancer .* within 10 s after \/readyz/,
  ],
  [
    "one control plane node",
    {},
    { controlPlanes: 1 },
    /one control plane node, healthy nodes can count as dead/,
  ],
  [
    "an own pod network",
    { network: { cni: { plugin: "none" } } },
    {},
    /must follow `trafficDistribution: PreferSameNode`/,
  ],
  [
    "no CoreDNS",
    { kubernetes: { version: "1.37.2", cluster: { dns: { disabled: true } } } },
    {},
    /^without CoreDNS/,
  ],
])("warns once of %s", async (_, more, shape, warning) => {
  const file = fileOf({ failover: "fast", ...more }, shape);
  expect((await planOf({}, file)).warnings).toEqual([expect.stringMatching(warning)]);
  expect((await planOf(await stateAfter(file), file)).warnings).toEqual([]);
});

describe("the parameters", () => {
  const parametersOf = async (file: any, name: string) =>
    standardInput((await register(file)).command(name)).parameters;

  it.each([
    [{}, "192.168.1.9:6443"],
    [{ loadBalancer: { kind: "none" } }, "192.168.1.21:6443"],
  ])(
    "give the only control plane node the workers' way to the API, with %j",
    async (more, FAILOVER_SERVER) => {
      const file = fileOf({ failover: "fast", ...more }, { controlPlanes: 1 });
      expect(await parametersOf(file, moves[0]!)).toMatchObject({ FAILOVER_SERVER });
    },
  );

  it("have a control plane node's own timer in place of ours", async () => {
    const cluster = { controllerManager: { extraArgs: { "node-monitor-grace-period": "25s" } } };
    const file = edited(fast, (one) => (one.controlPlanes[1].cluster = cluster));
    const { KUBEADM_CONFIG, OWN_CONFIG } = await parametersOf(file, "cp2-update");
    const graces = (text = "") => text.match(/(?<=node-monitor-grace-period\s+value: "?)\w+/g);
    expect([graces(KUBEADM_CONFIG), graces(OWN_CONFIG)]).toEqual([["16s"], ["25s"]]);
    expect(OWN_CONFIG).toContain("default-unreachable-toleration-seconds");
  });

  it.each<[string, object, Partial<Shape>, (string | undefined)[]]>([
    ["HAProxy", {}, {}, ["haproxy", undefined]],
    ["HAProxy with one control plane node", {}, { controlPlanes: 1 }, [undefined, undefined]],
    [
      "HAProxy with the setting and an external etcd",
      { failover: "fast" },
      { etcd: 3 },
      [undefined, undefined],
    ],
    ["HAProxy with the ingress", { ingress: {} }, {}, ["haproxy", "haproxy"]],
    ["nginx with the ingress", { ingress: {} }, { kind: "nginx" }, ["www-data", "www-data"]],
  ])("have the guards that %s needs, for its user", async (_, more, shape, users) => {
    const { GUARD_PROGRAM, NODE_GUARD_PROGRAM } = await parametersOf(
      fileOf(more, shape),
      "lb1-configure",
    );
    const userIn = (program = "") => /^CLIENT_USER='(.*)'$/m.exec(program)?.[1];
    expect([GUARD_PROGRAM, NODE_GUARD_PROGRAM].map(userIn)).toEqual(users);
  });
});
