import type { Finding } from "../../../cli/commands/adopt/description";
import type { NodeFacts } from "../../../cli/commands/adopt/nodeObjects";
import type { ClusterToConvert, RunStep } from "../../../cli/commands/convert/cluster";
import { convert } from "../../../cli/commands/convert/convert";
import {
  parseDrainSeconds,
  parseEndpoint,
  type ConvertOptions,
} from "../../../cli/commands/convert/options";
import { Failure } from "../../../config/common/failure";

let nodes: NodeFacts[];
let layouts: Record<string, string>;
let configuration: Record<string, string>;
let failing: string;
let calls: Map<string, object>;
let said: string;
let warning: string;
let calicoHost: string;
let findings: Finding[];

beforeEach(() => {
  nodes = ["cp1", "cp2", "cp3", "w1"].map((name, i) => ({
    ...{ name, address: `10.0.0.${i + 1}`, addresses: [`10.0.0.${i + 1}`], node: {} },
    ...{ isReady: true, pressures: [], system: "linux", runtime: "containerd://2.1.4" },
    version: `1.34.${i}`,
    role: name === "w1" ? "worker" : "control-plane",
  }));
  layouts = { cp1: "part containerd\n", cp2: "package containerd.io\n", w1: "part kubernetes\n" };
  [configuration, failing, calls, said, warning] = [{}, "", new Map(), "", ""];
  [calicoHost, findings] = ["", []];
});

function record(call: string, parameters: object = {}): Promise<void> {
  calls.set(call, parameters);
  return call === failing ? Promise.reject(new Failure("it failed")) : Promise.resolve();
}

const on =
  (name = "cp1"): RunStep =>
  async (step, parameters) => {
    if (step === "read-layout") return layouts[name] ?? "";
    const { NODE, STAGE } = parameters as Record<string, string>;
    await record([name, STAGE ?? step, NODE].join(" ").trim(), parameters);
    return step === "begin-conversion-turn" ? warning : "";
  };

const cluster: ClusterToConvert = {
  lock: () => (failing === "lock" ? Promise.reject(new Failure("locked")) : Promise.resolve()),
  onFirst: on,
  read: () => record("read").then(() => ({ configuration, nodes, calicoHost })),
  examine: () => Promise.resolve({ findings, isChecked: true }),
  reach: (all) => {
    const resolvesToLocalhost = (name: string) => Promise.resolve(name === "local.test");
    return Promise.resolve(
      all.map((node) => ({ ...node, run: on(node.name), resolvesToLocalhost })),
    );
  },
};

const run = (options: Partial<ConvertOptions> = {}) =>
  convert(
    cluster,
    { drainSeconds: 60, ...options },
    { say: (...lines) => (said += lines.join("\n")), confirm: () => record("confirm") },
  );
const order = () => [...calls.keys()];
const change = (name: string, facts: Partial<NodeFacts>) =>
  (nodes = nodes.map((node) => (node.name === name ? { ...node, ...facts } : node)));

it("converts the nodes that need it, workers first, and drains each from another control plane", async () => {
  await run();
  expect(order()).toEqual([
    ...["read", "confirm", "w1 stage-conversion", "cp1 stage-conversion"],
    ...["cp1 begin-conversion-turn w1", "w1 convert-node", "cp1 end-conversion-turn w1"],
    ...["cp2 begin-conversion-turn cp1", "cp1 convert-node", "cp2 end-conversion-turn cp1"],
  ]);
  expect(Object.fromEntries(calls)).toMatchObject({
    "w1 stage-conversion": { KUBERNETES_VERSION: "1.34.3", CONTAINERD_PACKAGE: "containerd.io" },
    "cp2 begin-conversion-turn cp1": { API_SERVERS: "10.0.0.2 10.0.0.3", DRAIN_SECONDS: "60" },
    "cp2 end-conversion-turn cp1": { API_SERVERS: "10.0.0.1 10.0.0.2 10.0.0.3" },
  });
  expect(said).not.toContain("API to be down");
});

it("names the missing programs, and installs them before any drain, also on a node without a turn", async () => {
  layouts = { cp1: "missing jq\n", w1: "part kubernetes\nmissing jq\nmissing kubectl\n" };
  await run();
  expect(said).toContain(
    "The package jq is first installed on cp1, w1.\nThe package kubectl is first installed on w1.",
  );
  expect(order().slice(2, 5)).toEqual([
    "w1 stage-conversion",
    "cp1 stage-conversion",
    "cp1 begin-conversion-turn w1",
  ]);
});

it("installs no program if there is nothing to convert", async () => {
  layouts = { w1: "missing kubectl\n" };
  await run();
  expect(order()).toEqual(["read"]);
  expect(said).toMatch(/^There is nothing to convert/);
});

it("says that kubespray's timer ends, and that the move to an endpoint may evict pods", async () => {
  layouts = { cp2: "timer k8s-certs-renew.timer\npart kubernetes\n" };
  await run({ dryRun: true, endpoint: "api.test:443" });
  expect(said).toContain("k8s-certs-renew.timer is disabled on cp2,");
  expect(said).toContain("a kubelet's restart may evict pods");
});

it("does nothing beside another operation, except in a dry run", async () => {
  failing = "lock";
  await expect(run()).rejects.toThrow("locked");
  expect(order()).toEqual([]);
  await run({ dryRun: true });
  expect(order()).toEqual(["read"]);
});

it.each([
  ...["confirm", "cp1 stage-conversion"],
  ...["cp1 begin-conversion-turn w1", "w1 convert-node", "cp1 end-conversion-turn w1"],
])("does nothing more after %s has failed", async (call) => {
  failing = call;
  await expect(run()).rejects.toThrow("it failed");
  expect(order().at(-1)).toBe(call);
});

describe("a node's turn", () => {
  const steps = () =>
    ["cp1 begin-conversion-turn w1", "cp1 end-conversion-turn w1"].map((call) => calls.get(call));
  const taint = (name: string, key: string, effect = "NoSchedule") =>
    change(name, { node: { spec: { taints: [{ key, effect }] } } });

  it("drains it, and has no rules without options", async () => {
    await run();
    expect(steps()).toMatchObject([{ KIND: "drain" }, { KIND: "drain" }]);
    for (const step of steps()) expect(step).not.toHaveProperty("RULES");
  });

  it("gets the options in both steps", async () => {
    await run({ mayInterrupt: ["default/shop"], emergency: true });
    const RULES = '{"mayInterrupt":["default/shop"],"emergency":true}';
    expect(steps()).toMatchObject([{ RULES }, { RULES }]);
  });

  it.each([
    ["node-role.kubernetes.io/control-plane", "NoSchedule", '{"alone":true}'],
    ["node-role.kubernetes.io/control-plane", "PreferNoSchedule", undefined],
    ["node.kubernetes.io/unschedulable", "NoSchedule", undefined],
  ])("beside control planes with the taint %s:%s has the rules %s", async (key, effect, rules) => {
    for (const name of ["cp1", "cp2", "cp3"]) taint(name, key, effect);
    await run();
    expect(steps().map((step: any) => step.RULES)).toEqual([rules, rules]);
  });

  it("shows its warnings", async () => {
    warning = "warning shop pauses\tgive it two replicas\n";
    await run();
    expect(said).toContain("warning: shop pauses\n  fix: give it two replicas");
  });

  it.each([
    ["kubeadm-ha convert", "cp1 begin-conversion-turn cp3"],
    ["pulumi up", "cp1 begin-conversion-turn w1"],
  ])("that %s has begun makes %s the first", async (by, first) => {
    const annotations = { "kubeadm-ha/turn": JSON.stringify({ kind: "drain", by }) };
    change("cp3", { node: { metadata: { annotations } } });
    await run();
    expect(order().find((call) => call.includes("begin-conversion-turn"))).toBe(first);
  });

  it("whose node has returned is ended before any drain", async () => {
    const turn = JSON.stringify({ kind: "returned", by: "kubeadm-ha convert" });
    change("cp3", { node: { metadata: { annotations: { "kubeadm-ha/turn": turn } } } });
    await run();
    expect(order().find((call) => call.includes("-conversion-turn"))).toBe(
      "cp1 end-conversion-turn cp3",
    );
  });
});

it("a dry run only checks, and warns of the outage of a single control plane", async () => {
  nodes.splice(1, 2);
  await run({ dryRun: true, endpoint: "10.0.0.1:6443" });
  expect(order()).toEqual(["read", "cp1 check", "w1 check"]);
  expect(said).toContain("API to be down");
});

it("a dry run names all obstacles at once, and those that adopt will meet", async () => {
  change("cp3", { isReady: false });
  configuration = { certificatesDir: "keys" };
  layouts = { cp1: "obstacle is odd\teven it\nobstacle is old\trenew it\n" };
  failing = "w1 check";
  findings = [
    { kind: "obstacle", hosts: ["w1"], problem: "has swap", fix: "turn it off" },
    { kind: "loss", hosts: [], problem: "a setting ends", fix: "move it" },
    { kind: "note", hosts: [], problem: "a remark" },
  ];
  await expect(run({ dryRun: true, endpoint: "api.test:6443" })).rejects.toThrow(
    /^cp3: the Node is not Ready\n.*\n.*cannot be copied.*\n.*\ncp1: is odd\n {2}fix: even it\ncp1: is old\n.*\nit failed$/,
  );
  expect(said).toMatch(/losses:\n {2}- a setting ends\n.*\n.*obstacles:\n {2}- w1: has swap\n.*$/);
});

it("a dry run succeeds if only adopt will meet an obstacle, which may need just an option", async () => {
  await run({ dryRun: true });
  expect(said).toContain("nothing stands in the way of `kubeadm-ha adopt`");
  findings = [{ kind: "obstacle", hosts: [], problem: "no podSubnet", fix: "add --set" }];
  await run({ dryRun: true });
  expect(said).toContain("- no podSubnet");
});

it("takes Docker's containerd if the distribution's is too old, unless the user has chosen that", async () => {
  layouts = { w1: "outdated the package containerd has version 1.6\npart containerd\n" };
  await expect(run({ containerdPackage: "containerd" })).rejects.toThrow(
    /^w1: the package containerd has version 1.6\n {2}fix: .*containerd.io$/,
  );
  expect(order()).toEqual(["read"]);
  await run();
  expect(calls.get("w1 stage-conversion")).toMatchObject({ CONTAINERD_PACKAGE: "containerd.io" });
});

it.each([
  ["localhost", "yes"],
  ["", "no"],
])(
  "with the host %j in Calico's ConfigMap, moves Calico to the endpoint: %s",
  async (host, moves) => {
    calicoHost = host;
    await run({ endpoint: "api.test:443" });
    expect(calls.get("cp1 convert-records")).toMatchObject({ MOVES_CALICO: moves });
    expect(said.includes("Calico's ConfigMap")).toBe(moves === "yes");
  },
);

it("moves no node before all certificates have the endpoint, and drains none for it", async () => {
  layouts = {};
  await run({ endpoint: "api.test:443" });
  expect(order().slice(5)).toEqual([
    ...["confirm", "cp1 certify", "cp2 certify", "cp3 certify"],
    ...["cp2 begin-conversion-turn cp1", "cp1 use", "cp2 end-conversion-turn cp1"],
    ...["cp1 begin-conversion-turn cp2", "cp2 use", "cp1 end-conversion-turn cp2"],
    ...["cp1 begin-conversion-turn cp3", "cp3 use", "cp1 end-conversion-turn cp3"],
    ...["cp1 begin-conversion-turn w1", "w1 use", "cp1 end-conversion-turn w1"],
    "cp1 convert-records",
  ]);
  const kinds = [...calls.values()].flatMap(({ KIND }: any) => KIND ?? []);
  expect(kinds).toEqual(Array(8).fill("restart"));
});

it.each(["local.test", "10.0.0.2", "cp3"])("refuses the endpoint %s", async (host) => {
  await expect(run({ endpoint: `${host}:6443` })).rejects.toThrow("leads to this node itself");
  expect(order()).not.toContain("confirm");
});

it("refuses a node that is not Ready, unless its conversion is under way; then that node is first", async () => {
  change("cp3", { isReady: false });
  await expect(run()).rejects.toThrow("cp3: the Node is not Ready");
  change("cp3", {
    node: { metadata: { annotations: { "kubeadm-ha/converting": "schedulable" } } },
  });
  await run();
  expect(order().find((call) => call.includes("begin-conversion-turn"))).toBe(
    "cp1 begin-conversion-turn cp3",
  );
});

it("finishes the first host before it asks the API, but not in a dry run", async () => {
  layouts["cp1"] = "begun cp1\n";
  await run({ dryRun: true });
  expect(order()).toEqual([]);
  await run();
  expect(order().slice(0, 3)).toEqual(["confirm", "cp1 convert-node", "read"]);
});

it("records the keys' folder if an earlier run has only converted the nodes", async () => {
  [layouts, configuration] = [{}, { certificatesDir: "/etc/kubernetes/ssl/" }];
  await run();
  expect(calls.get("cp1 convert-records")).toEqual({
    KEYS_FOLDER: "/etc/kubernetes/ssl",
    ENDPOINT: "",
    MOVES_CALICO: "no",
  });
});

it.each(["/etc/kubernetes", "/etc/kubernetes/pki/own", "/a#b", "/a/..", "keys"])(
  "refuses keys in %s",
  async (certificatesDir) => {
    configuration = { certificatesDir };
    await expect(run()).rejects.toThrow("cannot be copied");
  },
);

it("checks the values of its options", () => {
  expect(["API.test", "10.0.0.9:443"].map(parseEndpoint)).toEqual([
    "api.test:6443",
    "10.0.0.9:443",
  ]);
  for (const text of ["https://api.test", "api.test:0", "a|b", ""])
    expect(() => parseEndpoint(text)).toThrow(`--endpoint ${text}: `);
  expect(() => parseDrainSeconds("5m")).toThrow("--drain-seconds 5m: ");
});
