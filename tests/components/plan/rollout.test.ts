// Which turns the plan has for each kind of edit.
import type { KeyState } from "../../../components/state/keyState";
import { entriesOf, ecdsaKey, issue } from "../../support/companyPki";
import { after, firstKeys } from "../../support/keyStates";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { plan as register } from "../../support/product";
import { expectOrder } from "../../support/runs";
import { agent, hostKey, hosts, stackFile } from "../../support/stackFile";
import { keepalived, withPods } from "../../support/staticPods";

const file = edited(stackFile({}, agent), (one) => {
  one.kubernetes = { version: "1.36.4" };
  one.pools = [{ name: "db" }];
  one.workers[1].pool = "db";
});
const [planes, all] = ["cp1 cp2 cp3", "cp1 cp2 cp3 w1 w2"];
type Edit = (file: any) => unknown;
const withKubelet = (kubelet: object) => edited(file, (one) => (one.kubernetes.kubelet = kubelet));
const apiServer: Edit = (one) =>
  (one.kubernetes.cluster = { apiServer: { extraArgs: { v: "4" } } });

let state: State;
/** A cluster that neither encrypts Secrets nor verifies kubelets. */
let plainState: State;
beforeAll(async () => {
  jest.spyOn(console, "warn").mockImplementation();
  state = await stateAfter(file);
  const declined = { encryptSecrets: false, kubeletServingCertificates: false };
  plainState = await stateAfter(edited(file, (one) => Object.assign(one.kubernetes, declined)));
});

async function rolloutOf(before: State, wanted: object, secrets?: Record<string, string>) {
  const { plan, rollout } = await beginRun(before, wanted, { ...(secrets && { secrets }) });
  expect(plan.refusals).toEqual([]);
  return rollout;
}

/** The nodes by the step and the kind of their turns. */
async function turnsOf(...run: Parameters<typeof rolloutOf>) {
  const nodes: Record<string, string> = {};
  for (const { node, step, kind } of (await rolloutOf(...run)).turns) {
    const key = kind === "restart" ? step : `${step}, ${kind}`;
    nodes[key] = `${nodes[key] ?? ""} ${node}`.trim();
  }
  return nodes;
}

const without = (before: State, names: RegExp): State =>
  Object.fromEntries(Object.entries(before).filter(([name]) => !names.test(name)));

it.each<[string, Edit, object]>([
  ["a kubelet setting", (one) => (one.kubernetes.kubelet = { maxPods: 50 }), { update: all }],
  ["a pool's setting", (one) => (one.pools[0].kubelet = { maxPods: 50 }), { update: "w2" }],
  ["an argument of the API server", apiServer, { update: planes }],
  [
    "a setting of containerd",
    (one) => (one.workers[0].containerdSettings = { max_concurrent_downloads: 5 }),
    { update: "w1" },
  ],
  ["a patch release", (one) => (one.kubernetes.version = "1.36.5"), { update: all }],
  [
    "a minor version",
    (one) => (one.kubernetes.version = "1.37.2"),
    { "intermediate-etcd": planes, "update, drain": all },
  ],
  [
    "a minor version, with a pool that is held back",
    (one) => ((one.kubernetes.version = "1.37.2"), (one.pools[0].kubeletVersion = "1.36.4")),
    { "intermediate-etcd": planes, "update, drain": `${planes} w1`, update: "w2" },
  ],
  [
    "containerd's package",
    (one) => (one.containerd = { package: "containerd.io" }),
    { "update, drain": all },
  ],
  [
    "the CPU manager's policy",
    (one) => (one.pools[0].kubelet = { cpuManagerPolicy: "static", reservedSystemCPUs: "0" }),
    { "update, drain": "w2" },
  ],
  [
    "the CPU manager's default policy",
    (one) => (one.pools[0].kubelet = { cpuManagerPolicy: "none" }),
    { update: "w2" },
  ],
  [
    "an argument that limits the room for pods",
    (one) => (one.pools[0].kubeletArguments = { "max-pods": "20" }),
    { "update, drain": "w2" },
  ],
  ["the hardened profile", (one) => (one.profile = "hardened"), { update: all }],
  [
    "another endpoint",
    (one) => {
      one.formerLoadBalancer = { ...one.loadBalancer, endpoint: "192.168.1.11" };
      one.loadBalancer = { kind: "existing", endpoint: "api.example.com" };
    },
    { "use-endpoint": all },
  ],
])("the turns for %s", async (_name, edit, turns) => {
  expect(await turnsOf(state, edited(file, edit))).toEqual(turns);
});

it.each<[string, Edit]>([
  ["an unchanged file", () => undefined],
  ["a new worker", (one) => one.workers.push(hosts("w", 3, 100)[2])],
  ["new control planes", (one) => (one.controlPlanes = hosts("cp", 5, 20))],
  ["a label", (one) => (one.workers[0].labels = { a: "b" })],
  ["a setting of kube-proxy", (one) => (one.kubernetes.kubeProxy = { mode: "nftables" })],
  [
    "the conditions of turns",
    (one) => {
      const commands = [{ name: "a", run: "true" }];
      const lists = { mayInterrupt: ["a/b"], mayLoseVolumes: ["a/c"] };
      one.kubernetes.rollout = { beforeNode: commands, afterNode: commands, ...lists };
    },
  ],
])("there are no turns for %s", async (_name, edit) => {
  expect(await turnsOf(state, edited(file, edit))).toEqual({});
});

it("a running cluster gets turns to verify kubelets by default, and to encrypt only on request", async () => {
  const turns = { update: all, "verify-kubelets": planes };
  expect(await turnsOf(plainState, file)).toEqual(turns);
  expect(await turnsOf(plainState, { ...file, profile: "hardened" })).toEqual({
    ...turns,
    encrypt: planes,
  });
});

it("the plan lists each node's turns in the order of the run's dependencies", async () => {
  const wanted = edited(file, (one) => {
    Object.assign(one, { profile: "hardened", failover: "fast" });
    one.kubernetes.version = "1.37.2";
  });
  const { turns } = await rolloutOf(plainState, wanted);
  const run = await register(wanted, { state: plainState });
  expect(turns.filter(({ node }) => node === "cp1").length).toBeGreaterThan(3);
  for (const name of all.split(" ")) {
    const steps = turns.filter(({ node }) => node === name).map(({ step }) => `${name}-${step}`);
    expectOrder(run, ...steps);
  }
});

it("a new cluster has no turns, and no node joins a running one", async () => {
  expect(await rolloutOf({}, file)).toMatchObject({ turns: [], joining: [] });
});

it("the last release's state gets no turns, also if its last run has failed", async () => {
  const former = edited(withKubelet({ systemReserved: {} }), (one) => {
    one.kubernetes.kubeletServingCertificates = false;
    one.firewall = { enabled: false };
    const image = "ghcr.io/flannel-io/flannel:v0.28.10";
    one.network = { ...one.network, cni: { plugin: "flannel", image } };
  });
  const before = await stateAfter(former);
  // What 1.2.0 has recorded for this stack file, which keeps that release's defaults.
  const asked = {
    "the cluster": "2b000e852d9e",
    "the add-ons": "04e04a0c54b2",
    lb1: "f6c833c22a35",
    cp1: "d0ea8ac5b739",
    cp2: "111406ffa480",
    cp3: "f0d040ca13c1",
    w1: "70b5b23e6995",
    w2: "4bd980110900",
  };
  const begun = { "run-begun": { record: JSON.stringify({ asked, repeats: {}, count: 0 }) } };
  expect((await beginRun(before, former)).next?.begun.asked).toEqual(asked);
  expect(await turnsOf({ ...before, ...begun }, former)).toEqual({});
});

it("a static pod gives the control planes turns when it changes and when it goes", async () => {
  const before = await stateAfter(withPods([keepalived()]));
  const expected = { "static-pods": planes };
  expect(await turnsOf(before, withPods([keepalived()]))).toEqual({});
  expect(await turnsOf(before, withPods([keepalived("other")]))).toEqual(expected);
  const none = edited(withPods([]), (one) => delete one.staticPods);
  expect(await turnsOf(before, none)).toEqual(expected);
});

it("a turn knows the kubelet's new limits, if they change", async () => {
  const sysctls = (...allowedUnsafeSysctls: string[]) => ({ allowedUnsafeSysctls });
  const before = await stateAfter(withKubelet(sysctls("net.a", "net.b")));
  const limitsFor = async (kubelet: object) =>
    (await rolloutOf(before, withKubelet(kubelet))).turns.map((turn) => turn.kubelet);
  const limits = { maxPods: 50, ...sysctls("net.b") };
  expect(await limitsFor(limits)).toMatchObject(
    Array(5).fill({ ...limits, droppedSysctls: ["net.a"] }),
  );
  expect(await limitsFor({ ...sysctls("net.a", "net.b"), containerLogMaxFiles: 9 })).toEqual(
    Array(5).fill(undefined),
  );
});

it("a node has no turn in maintenance, and catches up afterwards", async () => {
  const changed = withKubelet({ maxPods: 50 });
  const away = edited(changed, (one) => (one.workers[0].maintenance = true));
  expect(await turnsOf(state, away)).toEqual({ update: `${planes} w2` });
  const missed = { ...(await stateAfter(changed)), "w1-update": state["w1-update"] };
  expect(await turnsOf(missed, changed)).toEqual({ update: "w1" });
});

describe("no gate blocks", () => {
  it("a restore, whatever else it changes", async () => {
    const restoring = { ...withKubelet({ maxPods: 50 }), restore: { reason: "lost" } };
    expect(await rolloutOf(state, restoring)).toMatchObject({
      turns: [],
      repaired: all.split(" "),
    });
  });

  it("the replacement of a dead member of etcd, for which the API servers restart", async () => {
    const external = stackFile({ etcd: 3 }, agent);
    const before = await stateAfter(external);
    const grown = edited(external, (one) => (one.etcd.hosts = hosts("etcd", 5, 30)));
    expect(await turnsOf(before, grown)).toEqual({ update: planes });
    const repaired = edited(external, (one) => {
      one.etcd.hosts = hosts("etcd", 4, 30);
      one.etcd.hosts[0].gone = true;
    });
    expect(await turnsOf(before, repaired)).toEqual({});
  });
});

it("a preview learns which nodes leave, are lost, and join", async () => {
  const taint = { key: "tier", value: "db", effect: "NoSchedule" };
  const rollout = await rolloutOf(
    state,
    edited(file, (one) => {
      one.controlPlanes[1].ssh.hostKey = hostKey("new");
      one.workers[0].gone = true;
      one.workers[1] = { ...hosts("w", 3, 100)[2], zone: "a", pool: "db" };
      one.pools[0].taints = [taint];
    }),
  );
  expect(rollout).toMatchObject({ turns: [], leaving: ["w2"], lost: ["w1", "cp2"] });
  const labels = { "kubernetes.io/hostname": "w3", "topology.kubernetes.io/zone": "a" };
  expect(rollout.joining).toMatchObject([{ name: "w3", labels, taints: [taint] }]);
});

it.each([
  [2, {}, {}],
  [1, { alone: true }, {}],
  [0, { alone: true }, { alone: true }],
])(
  "with %d nodes for pods, a turn has the rules %j, and a removal %j",
  async (count, turns, removal) => {
    const fewer = edited(file, (one) => {
      for (const plane of one.controlPlanes) plane.schedulable = false;
      for (const worker of one.workers.slice(count))
        worker.taints = [{ key: "a", value: "b", effect: "NoSchedule" }];
    });
    expect((await rolloutOf(state, fewer)).rules).toEqual({ turns, removal });
  },
);

it("an emergency is a warning for as long as it is in the stack file", async () => {
  const urgent = edited(file, (one) => (one.kubernetes.rollout = { emergency: true }));
  const { plan, rollout } = await beginRun(state, urgent);
  expect(plan.warnings.map(({ fix }) => fix)).toEqual([expect.stringContaining(".emergency")]);
  expect(rollout.rules).toEqual({ turns: { emergency: true }, removal: { emergency: true } });
});

describe("a takeover", () => {
  const adopt = { clusterId: "00000000000000c1", hosts: { cp1: "00000000000000d1" } };
  const pki = JSON.stringify({
    ...{ ...entriesOf("ca", issue("/CN=ca")), ...entriesOf("front-proxy-ca", issue("/CN=proxy")) },
    ...{ ...entriesOf("etcd/ca", issue("/CN=etcd")), "sa.key": ecdsaKey() },
  });
  const adopting = { ...file, adopt };

  it("gives every node a turn for each step that may restart its kubelet", async () => {
    expect(await turnsOf({}, adopting, { pki })).toEqual({
      update: all,
      "verify-kubelets": planes,
    });
    expect(await turnsOf({}, { ...adopting, profile: "hardened" }, { pki })).toEqual({
      ...{ update: all, encrypt: planes, "verify-kubelets": planes },
    });
  });

  it("that has stopped keeps the turns of the workers, which have all joined", async () => {
    expect(await turnsOf(without(state, /^(w2-update|verify)$/), adopting, { pki })).toEqual({
      update: "w2",
    });
    expect(await turnsOf(state, adopting, { pki })).toEqual({});
  });
});

describe("a replacement of keys", () => {
  const hardened = { ...file, profile: "hardened" };
  let created: State;
  beforeAll(async () => (created = await stateAfter(hardened)));

  /** The state in which all steps have followed these keys, but those of `behind`, which have the stage before. */
  function having(keys: KeyState, behind = /^$/): State {
    const steps = [
      ...all.split(" ").map((node) => `${node}-update`),
      ...planes.split(" ").map((node) => `${node}-kubelet-keys`),
      "keys-changed",
    ].map((name) => {
      const line = `KEYS_STAGE='${keys.stage - Number(behind.test(name))}'\n`;
      return [name, { create: "run", stdin: line + (created[name]?.stdin ?? "") }];
    });
    return {
      ...created,
      ...Object.fromEntries(steps),
      id: {},
      pki: { keys: JSON.stringify(keys) },
    };
  }
  const inPhase = (phase: string, only?: string[]) => ({
    ...hardened,
    keys: { replace: { phase, only } },
  });
  const everywhere = { update: all, "kubelet-keys": planes };

  it.each<[string, string[], string[] | undefined, object]>([
    ["trust", [], undefined, everywhere],
    ["switch", ["trust"], undefined, everywhere],
    ["drop", ["trust", "switch"], undefined, everywhere],
    ["drop", ["trust", "switch", "drop"], undefined, {}],
    ["trust", [], ["etcd/ca"], { update: planes }],
    ["trust", [], ["sa"], { update: planes }],
    ["switch", ["trust"], ["sa"], everywhere],
    ["trust", ["trust", "switch"], ["sa"], everywhere],
    ["drop", ["trust", "switch"], ["encryption"], {}],
  ])("in the phase %s after %j, of only %j", async (phase, earlier, only, turns) => {
    const before = having(after(earlier, { ...(only && { only }) }));
    expect(await turnsOf(before, inPhase(phase, only))).toEqual(turns);
  });

  it("that has stopped has only the turns that are left", async () => {
    const trusting = await stateAfter(inPhase("trust"), { state: having(firstKeys) });
    const ended = { ...having(after(["trust"])), ...trusting };
    expect(await turnsOf(ended, inPhase("trust"))).toEqual({});
    const stopped = {
      ...without(ended, /-kubelet-keys$|^keys-changed$/),
      "w2-update": created["w2-update"],
    };
    expect(await turnsOf(stopped, inPhase("trust"))).toEqual({ ...everywhere, update: "w2" });
  });

  it("that a node has missed gives it a turn, also beside a phase that leaves kubelets alone", async () => {
    const phases = ["trust", "switch", "drop", "none"];
    const before = having(after(phases), /^w1-update$/);
    expect(await turnsOf(before, hardened)).toEqual({ update: "w1" });
    expect(await turnsOf(before, inPhase("trust", ["etcd/ca"]))).toEqual({
      update: `${planes} w1`,
    });
  });

  it("is not needed for a revocation, which has no turns", async () => {
    expect(await turnsOf(having(firstKeys), { ...hardened, keys: { credentials: 2 } })).toEqual({});
  });
});
