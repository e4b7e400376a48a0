// What runs of the turns' steps, from one run to the next.
import { rolloutOrder } from "../../../components/render/turns/order";
import { edited, type State } from "../../support/plans";
import { standardInput } from "../../support/product";
import { up, type Run } from "../../support/runs";
import { specOf } from "../../support/spec";
import { agent, hosts, stackFile, withPools } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: async () => undefined,
}));

const file: any = stackFile({ controlPlanes: 1, workers: 2 }, agent);
const withKubelet = (kubelet: object, rollout = {}) =>
  edited(file, (one) => Object.assign(one.kubernetes, { kubelet, rollout }));
const changed = withKubelet({ maxPods: 50 });
const drained = edited(file, (one) => (one.containerd = { package: "containerd.io" }));
const conditions = {
  beforeNode: [{ name: "before", run: "echo 'a'\necho \"$NODE\"", timeoutSeconds: 5 }],
  afterNode: [{ name: "after", run: "true", timeoutSeconds: 5 }],
  mayInterrupt: ["default/shop"],
};

const turn = (node: string, step = "update") => [
  `begin-${step}-${node}`,
  `${node}-${step}`,
  `end-${step}-${node}`,
];
const updates = ({ ran }: Run) => ran.filter((name) => /^(begin|end)-|-update$/.test(name));
const parameters = (run: Run, name: string) => standardInput(run.command(name)).parameters;

let created: Run;
let state: State;
let done: Run;
beforeAll(async () => {
  jest.spyOn(console, "warn").mockImplementation();
  created = await up({}, file);
  state = created.state;
  done = await up(state, changed);
});

it("a new cluster has no steps of turns, also not after a failed first run and an edit", async () => {
  expect(updates(created)).toEqual(["cp1-update", "w1-update", "w2-update"]);
  const failed = await up({}, file, "verify");
  expect(updates(await up(failed.state, changed))).toEqual(updates(created));
});

describe("a rollout", () => {
  it("begins a node's turn when that of the node before has ended", () => {
    expect(updates(done)).toEqual(["cp1", "w1", "w2"].flatMap((node) => turn(node)));
    for (const [begin, step, end] of ["cp1", "w1", "w2"].map((node) => turn(node))) {
      expect(done.edges(step!)).toContain(begin);
      expect(done.edges(end!)).toContain(step);
    }
    expect(done.edges("begin-update-cp1")).toEqual(["check-members", "cp1-certificates"]);
    expect(done.edges("cp1-encrypt")).toContain("end-update-cp1");
    expect(done.edges("cp1-join")).toContain("cp1-encrypt");
    expect(done.edges("begin-update-w1")).toContain("addons");
    expect(done.edges("begin-update-w2")).toContain("end-update-w1");
    expect(done.edges("reconcile-members")).toContain("end-update-w2");
  });

  it("runs both steps on a control plane, and shows their progress and their warnings", () => {
    for (const name of ["begin-update-w1", "end-update-w1"]) {
      const { inputs, options } = done.command(name);
      expect(inputs).toMatchObject({ connection: { host: "192.168.1.21" }, logging: "stderr" });
      expect(options.additionalSecretOutputs).not.toContain("stdout");
      const shared = { HOST_NAME: "cp1", NODE: "w1", KIND: "restart", CALLER: "pulumi up" };
      expect(parameters(done, name)).toMatchObject(shared);
    }
    expect(JSON.parse(parameters(done, "begin-update-w1")["KUBELET"]!).maxPods).toBe(50);
    expect(parameters(done, "end-update-w1")["TURN_BEGUN"]).toBe("yes");
  });

  it("is followed by a run that changes nothing", async () => {
    const again = await up(done.state, changed);
    expect(again.ran).toEqual([]);
    expect(again.state).toEqual(done.state);
  });

  it("is not repeated for new conditions, which the next one gets", async () => {
    const edit = await up(done.state, withKubelet({ maxPods: 50 }, conditions));
    expect(edit.ran).toEqual(["reconcile-members"]);
    const next = await up(edit.state, withKubelet({ maxPods: 60 }, conditions));
    expect(updates(next)).toEqual(updates(done));
    const [begin, , end] = turn("w1").map((name) => parameters(next, name));
    expect(JSON.parse(begin!["BEFORE_NODE"]!)).toEqual(conditions.beforeNode[0]);
    expect(JSON.parse(end!["AFTER_NODE"]!)).toEqual(conditions.afterNode[0]);
    expect(begin!["AFTER_NODE"]).toBe(end!["AFTER_NODE"]);
    for (const step of [begin, end])
      expect(step!["RULES"]).toBe('{"mayInterrupt":["default/shop"]}');
  });

  it("of one node leaves the former turns of the others alone", async () => {
    const own = edited(changed, (one) => (one.workers[1].kubeletArguments = { v: "2" }));
    expect(updates(await up(done.state, own))).toEqual(turn("w2"));
  });

  it("with drains leaves no step that would drain if all Commands are replaced", async () => {
    const run = await up(state, drained);
    expect(parameters(run, "begin-update-w1")["KIND"]).toBe("drain");
    const later = await up(run.state, drained);
    expect([later.ran, parameters(later, "begin-update-w1")["KIND"]]).toEqual([[], "none"]);
  });
});

describe.each([
  ["begin-update-w1", turn("w1"), []],
  ["w1-update", turn("w1"), ["end-update-w1"]],
  ["end-update-w1", ["end-update-w1"], ["end-update-w1"]],
])("after a failure of %s", (failing, left, closing) => {
  let failed: State;
  beforeAll(async () => (failed = (await up(state, changed, failing)).state));

  it("the next run goes on there, and the one after it changes nothing", async () => {
    const next = await up(failed, changed);
    expect(updates(next)).toEqual([...left, ...turn("w2")]);
    expect(parameters(next, "end-update-w1")["TURN_BEGUN"]).toBe("yes");
    expect((await up(next.state, changed)).ran).toEqual([]);
  });

  it("new conditions apply to what is left, and repeat nothing", async () => {
    const next = await up(failed, withKubelet({ maxPods: 50 }, conditions));
    expect(updates(next)).toEqual([...left, ...turn("w2")]);
    expect(parameters(next, "end-update-w1")).toHaveProperty("AFTER_NODE");
    expect(JSON.stringify(next.state)).not.toContain("REPEATED");
  });

  it("the former file passes no gate, and only closes the turn that has begun", async () => {
    const back = await up(failed, file);
    expect(updates(back)).toEqual(["cp1-update", "w1-update", ...closing, "w2-update"]);
    for (const name of closing) expect(parameters(back, name)["TURN_BEGUN"]).toBe("no");
    expect((await up(back.state, file)).ran).toEqual([]);
  });

  it("the run goes on without the node if it is in maintenance", async () => {
    const next = await up(
      failed,
      edited(changed, (one) => (one.workers[0].maintenance = true)),
    );
    expect(updates(next)).toEqual([...closing, ...turn("w2")]);
    for (const name of closing) expect(parameters(next, name)["TURN_BEGUN"]).toBe("no");
  });
});

it("a later turn goes on at its end, too, and with its own kind", async () => {
  const both = { ...changed, containerd: drained.containerd };
  const next = await up((await up(done.state, both, "end-update-w1")).state, both);
  expect(updates(next)).toEqual(["end-update-w1", ...turn("w2")]);
  expect(parameters(next, "end-update-w1")).toMatchObject({ KIND: "drain", TURN_BEGUN: "yes" });
});

it("a corrected setting gives each node one more turn, however often the run fails", async () => {
  const corrected = withKubelet({ maxPods: 60 });
  const first = await up(state, changed, "w1-update");
  const second = await up(first.state, corrected, "end-update-w1");
  expect(updates(second)).toEqual([...turn("cp1"), ...turn("w1")]);
  expect(updates(await up(second.state, corrected))).toEqual(["end-update-w1", ...turn("w2")]);
});

it("a move of the endpoint goes on at the node where it has stopped", async () => {
  const moving = {
    ...file,
    loadBalancer: { kind: "existing", endpoint: "api.example.com" },
    formerLoadBalancer: { ...file.loadBalancer, endpoint: "192.168.1.11" },
  };
  const next = await up((await up(state, moving, "end-use-endpoint-w1")).state, moving);
  expect(next.ran.filter((name) => /^(begin|end)-|use-endpoint/.test(name))).toEqual([
    "end-use-endpoint-w1",
    ...turn("w2", "use-endpoint"),
  ]);
  expect(updates(await up(next.state, moving))).toEqual([]);
});

describe("several workers at once", () => {
  const pools = [{ name: "db", workersAtOnce: 1 }];
  const entries = [{ pool: "db" }, { pool: "db" }, {}, {}];

  it("follow all control planes, and the limit of their pool", () => {
    const spec = specOf({ ...withPools(pools, entries, 2), controlPlanes: hosts("cp", 3, 20) });
    const order = rolloutOrder(spec, [...spec.controlPlanes, ...spec.workers]);
    expect(Object.fromEntries(order)).toEqual({
      ...{ cp1: [], cp2: ["cp1"], cp3: ["cp2"] },
      ...{ w1: ["cp3"], w2: ["cp3", "w1"], w3: ["w1"], w4: ["w2"] },
    });
  });

  it("each wait for the end of earlier turns", async () => {
    const pooled = withPools(pools, entries, 2);
    const run = await up(
      (await up({}, pooled)).state,
      edited(pooled, (one) => (one.kubernetes.kubelet = { maxPods: 50 })),
    );
    const awaited = (node: string) =>
      run.edges(`begin-update-${node}`).filter((name) => name.startsWith("end-"));
    expect(["w1", "w2", "w3", "w4"].map(awaited)).toEqual([
      ...[[], ["end-update-w1"], ["end-update-w1"], ["end-update-w2"]],
    ]);
  });
});
