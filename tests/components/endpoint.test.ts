import { mentionPattern } from "../../components/state/endpointMove";
import { beginRun, edited, stateAfter, type State } from "../support/plans";
import { plan as register, standardInput } from "../support/product";
import { agent, hosts, stackFile } from "../support/stackFile";

const single: any = stackFile({}, agent);
const virtual = { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp: "192.168.1.9" };
const moved = { ...single, loadBalancer: virtual };
const moving = {
  ...moved,
  formerLoadBalancer: { ...single.loadBalancer, endpoint: "192.168.1.11" },
};

let before: State;
let during: State;
beforeAll(async () => {
  before = await stateAfter(single);
  during = await stateAfter(moving, { state: before });
});

const planOf = async (state: State, file: object) => (await beginRun(state, file)).plan;
const problems = (list: readonly { problem: string }[]) => list.map(({ problem }) => problem);
const texts = async (state: State, file: object) => {
  const { actions, refusals } = await planOf(state, file);
  expect(refusals).toEqual([]);
  return actions.map(({ text }) => text);
};
const changed = (state: State, next: State) =>
  Object.keys(next).filter((name) => next[name].stdin !== state[name]?.stdin);

describe("the steps", () => {
  it("do not exist in a cluster that has never moved", async () => {
    const again = await stateAfter(single, { state: before });
    expect(Object.keys(again).filter((name) => name.endsWith("-endpoint"))).toEqual([]);
  });

  it("prove the endpoint from all nodes before one moves, and move all before the API is needed", async () => {
    const run = await register(moving, { state: before });
    const nodes = ["cp1", "cp2", "cp3", "w1", "w2"];
    const needed = ["cp1", "cp2", "cp3"].flatMap((name) => [
      `${name}-certify-endpoint`,
      `${name}-configure`,
    ]);
    expect(run.edges("w2-reach-endpoint")).toEqual([...needed, "w2-firewall"]);
    for (const [i, name] of nodes.entries()) {
      const earlier =
        i === 0
          ? nodes.map((one) => `${one}-reach-endpoint`)
          : [`end-use-endpoint-${nodes[i - 1]}`];
      const [begin, step] = [`begin-use-endpoint-${name}`, `${name}-use-endpoint`];
      expect(run.edges(begin)).toEqual(["cp1-certificates", ...earlier]);
      expect(run.edges(step)).toEqual([begin, ...earlier]);
      expect(run.edges(`end-use-endpoint-${name}`)).toEqual([begin, step]);
    }
    expect(run.edges("publish-endpoint")).toContain("end-use-endpoint-w2");
    expect(run.edges("check-members")).toContain("publish-endpoint");
    const { CERTIFICATE_NAMES = "" } = standardInput(
      run.command("cp1-certify-endpoint"),
    ).parameters;
    expect(CERTIFICATE_NAMES.split(" ")).toEqual(
      expect.arrayContaining(["192.168.1.9", "192.168.1.11"]),
    );
  });

  it("leave the former host alone, which may be dead", () => {
    expect(Object.keys(during)).toContain("lb1-configure");
    expect(changed(before, during).filter((name) => name.startsWith("lb1-"))).toEqual([]);
  });

  it("run once, and not again when the former load balancer is removed", async () => {
    expect(changed(during, await stateAfter(moving, { state: during }))).toEqual([]);
    const after = await stateAfter(moved, { state: during });
    expect(
      changed(during, after)
        .filter((name) => /^w\d-|use-endpoint/.test(name))
        .sort(),
    ).toEqual(
      // The firewalls stop admitting the former load balancer.
      ["w1", "w2"].flatMap((name) =>
        ["dismiss-hosts", "firewall", "preflight"].map((step) => `${name}-${step}`),
      ),
    );
    expect(changed(after, await stateAfter(moved, { state: after }))).toEqual([]);
  });

  it("run on all nodes when the stack file is set back after a failure", async () => {
    const failed = {
      ...before,
      "cp1-certify-endpoint": during["cp1-certify-endpoint"],
      "cp1-configure": during["cp1-configure"],
    };
    expect(await texts(failed, single)).toEqual([
      "remove the load balancer from cp1",
      expect.stringContaining("move the endpoint from 192.168.1.9:8443 to 192.168.1.11:6443"),
    ]);
    const { stdin } = (await stateAfter(single, { state: failed }))["w2-use-endpoint"];
    expect(stdin).toMatch(/ENDPOINT='192.168.1.11:6443'\nMOVE='2'/);
  });

  it("move the workers only after a restore, and publish the endpoint in the restored cluster", async () => {
    const run = await register(
      { ...moving, restore: { from: "latest", reason: "lost" } },
      { state: before },
    );
    expect(run.edges("restore")).toContain("cp3-use-endpoint");
    expect(run.edges("publish-endpoint")).toContain("cp3-return");
    expect(run.edges("w1-reach-endpoint")).toContain("addons");
    expect(run.edges("check-workers")).toContain("w2-use-endpoint");
  });

  it.each([
    ["haproxy", /bind \*:9443\n {2}bind \*:8443\n/],
    ["nginx", /listen 9443 .*\n {4}listen 8443 /],
  ])(
    "let the same hosts with %s serve the former port, virtual IP and name",
    async (kind, ports) => {
      const run = await register({
        ...single,
        endpoint: "new.example.com",
        network: { hostsEntries: true },
        loadBalancer: { ...virtual, kind, port: 9443, virtualIp: "192.168.1.8" },
        formerLoadBalancer: { ...virtual, endpoint: "old.example.com" },
      });
      const { parameters } = standardInput(run.command("cp2-configure"));
      expect(parameters["BALANCER_CONFIG"]).toMatch(ports);
      expect(parameters["KEEPALIVED_CONFIG"]).toMatch(
        /ipaddress \{\s+192.168.1.8\/32[^]*excluded \{\s+192.168.1.9\/32/,
      );
      expect(standardInput(run.command("w1-prepare")).parameters["HOSTS_ENTRIES"]).toMatch(
        /192.168.1.8\s+new.example.com\n192.168.1.9\s+old.example.com\n/,
      );
    },
  );

  it("keep the load balancer on the control planes while the company's takes over", async () => {
    const run = await register({
      ...single,
      loadBalancer: { kind: "existing", endpoint: "api.example.com" },
      formerLoadBalancer: { ...virtual, endpoint: "192.168.1.9" },
    });
    expect(standardInput(run.command("cp1-prepare")).parameters["HAS_LOAD_BALANCER"]).toBe("yes");
    expect(standardInput(run.command("cp1-configure")).parameters).toMatchObject({
      PORT: "8443",
      VIRTUAL_IP: "192.168.1.9",
    });
  });

  it("give a former host up that is lost, and serve nothing in its place", async () => {
    const file = edited(moving, (one) => (one.formerLoadBalancer.hosts[0].gone = true));
    expect(await texts(before, file)).toContainEqual(
      expect.stringContaining("remove the dead host lb1"),
    );
    expect(Object.keys(await stateAfter(file, { state: before }))).not.toContain("lb1-configure");
  });
});

describe("the plan", () => {
  it("explains the move, and names the files that mention the former endpoint", async () => {
    const file = edited(
      moving,
      (one) => (one.kubernetes.files = { "webhook.yaml": "server: https://192.168.1.11:6443\n" }),
    );
    expect(await texts(before, moving)).toEqual([
      "move the endpoint from 192.168.1.11:6443 to 192.168.1.9:8443, and restart the kubelets that use it and kube-proxy; the former endpoint stays until you remove `formerLoadBalancer`",
      expect.stringContaining("if the host has an HTTP proxy"),
      expect.stringContaining("update the pod network"),
      "install the load balancer on cp1, cp2 and cp3",
      "change the firewall of cp1, cp2 and cp3: load its new rules",
    ]);
    expect(problems((await planOf(before, file)).warnings)).toEqual([
      expect.stringContaining("192.168.1.11:6443: the control planes' file webhook.yaml"),
      expect.stringContaining("kubeconfigs of people"),
    ]);
    expect(await texts(during, moving)).toEqual([]);
  });

  it("repeats what the last run has found when the former endpoint goes", async () => {
    const stdout =
      "warning cp1: leave-endpoint: these still mention it: Secret ci/kubeconfig\tpoint them\n";
    const state = { ...during, "leave-endpoint": { ...during["leave-endpoint"], stdout } };
    expect(await texts(state, moved)).toEqual([
      "erase lb1",
      expect.stringContaining("give up the former load balancer at 192.168.1.11:6443"),
      "change the firewall of cp1, cp2, cp3, w1 and w2: stop admitting 192.168.1.11",
    ]);
    expect(problems((await planOf(state, moved)).warnings)).toContain(
      "when a run last looked, these still mention it: Secret ci/kubeconfig",
    );
  });

  it("keeps the former endpoint while pods reach the API only there", async () => {
    const found =
      "the pods of these reach the API only at the former endpoint 192.168.1.11:6443: DaemonSet kube-system/calico-node";
    const stdout = ["these still mention it: Secret ci/kubeconfig", found]
      .map((text) => `warning cp1: leave-endpoint: ${text}\tfix\n`)
      .join("");
    const state = { ...during, "leave-endpoint": { ...during["leave-endpoint"], stdout } };
    expect(problems((await planOf(state, moved)).refusals)).toEqual([
      expect.stringContaining(found),
    ]);
    expect((await planOf(state, moving)).refusals).toEqual([]);
  });

  it("needs no former load balancer for a cluster that has none", async () => {
    const alone = { ...single, loadBalancer: { kind: "none" }, controlPlanes: hosts("cp", 1, 20) };
    expect(await texts(await stateAfter(alone), moved)).toEqual(
      expect.arrayContaining([
        expect.stringContaining("from 192.168.1.21:6443 to 192.168.1.9:8443"),
        "add the control planes cp2 and cp3",
        "install the load balancer on cp1",
      ]),
    );
  });

  const issuers =
    (...values: string[]) =>
    (one: any) =>
      (one.kubernetes.cluster = {
        apiServer: {
          extraArgs: values.map((value) => ({ name: "service-account-issuer", value })),
        },
      });

  it.each<[string, (file: any) => unknown, RegExp]>([
    [
      "another former endpoint",
      (one) => (one.formerLoadBalancer.port = 443),
      /has 192.168.1.11:443 as former/,
    ],
    [
      "a control plane in maintenance",
      (one) => (one.controlPlanes[1].maintenance = true),
      /while cp2 is in maintenance/,
    ],
    [
      "the endpoint as the only issuer of tokens",
      issuers("https://192.168.1.11:6443"),
      /service-account-issuer names/,
    ],
  ])("refuses %s", async (_, edit, problem) => {
    const { refusals } = await planOf(before, edited(moving, edit));
    expect(problems(refusals)).toEqual([expect.stringMatching(problem)]);
  });

  it("accepts the endpoint as one of two issuers", async () => {
    const file = edited(moving, issuers("https://192.168.1.11:6443", "https://issuer.example.com"));
    expect((await planOf(before, file)).refusals).toEqual([]);
  });

  it("refuses to take the load balancer from the control planes while it serves the endpoint", async () => {
    const file = {
      ...single,
      loadBalancer: { kind: "existing", endpoint: "192.168.1.9", port: 8443 },
    };
    const { refusals } = await planOf(await stateAfter(moved), file);
    expect(problems(refusals)).toEqual([expect.stringContaining("onControlPlanes is true in the")]);
  });
});

it.each([
  ["https://10.0.0.1:6443/x", "10.0.0.9:6443", true],
  ["10.0.0.1", "10.0.0.9:6443", true],
  ["10.0.0.11:6443 110.0.0.1 10.0.0.1:2379 10a0b0c1", "10.0.0.9:6443", false],
  ["10.0.0.1 10.0.0.1:64431", "10.0.0.1:8443", false],
])("whether %s mentions 10.0.0.1:6443 after a move to %s: %s", (text, present, expected) => {
  expect(new RegExp(mentionPattern("10.0.0.1:6443", present)).test(text)).toBe(expected);
});

describe("a move of all hosts to another subnet (docs/operate/endpoint.md#changing-ip-addresses)", () => {
  it.each([
    ["one load balancer", {}],
    ["a virtual IP", { balancers: 2, virtualIp: true }],
    ["external etcd", { etcd: 3 }],
  ])("is accepted with %s, and sets every node up again", async (_, shape) => {
    const file = stackFile(shape, agent);
    const state = await stateAfter(file);
    const [endpoint, port] = /ENDPOINT='(.*)'/.exec(state["verify"].stdin!)![1].split(":");
    const finished = JSON.parse(JSON.stringify(file).replaceAll("192.168.1.", "10.20.0."));
    const renumbered = {
      ...finished,
      formerLoadBalancer: { kind: "existing", endpoint, port: Number(port) },
      restore: { from: "member", reason: "new subnet" },
    };
    expect((await texts(state, renumbered)).join("\n")).toContain(
      "from scratch, if the machines are new",
    );
    const next = await stateAfter(renumbered, { state });
    // A control plane node needs `certificates` for a join, and a worker `join-credentials`.
    const steps = ["cp2-certificates", "cp2-join", "join-credentials", "w1-join"];
    expect(changed(state, next)).toEqual(expect.arrayContaining(["publish-endpoint", ...steps]));
    expect((await planOf(next, finished)).refusals).toEqual([]);
  });
});
