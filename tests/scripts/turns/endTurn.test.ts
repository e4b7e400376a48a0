import type { Applications } from "../../support/applications";
import type { FakeCluster } from "../../support/fakeCluster";
import { begun, InhabitedCluster } from "../../support/inhabitedCluster";
import { succeeded } from "../../support/sandbox";

let host: InhabitedCluster;
let cluster: FakeCluster;
let applications: Applications;
beforeEach(() => {
  host = new InhabitedCluster();
  ({ cluster, applications } = host);
});
afterEach(() => host.remove());

const store = "shop/StatefulSet.apps/store";

describe("after a drain", () => {
  beforeEach(() => {
    applications.add("store", ["w1", "w2"], { kind: "StatefulSet", localVolumes: true });
    applications.setPod("store-0", "w1", "starting");
    cluster.cordon("w1");
    const since = Math.floor(Date.now() / 1000);
    const turn = { kind: "drain", by: "pulumi up", since, cordon: true, drained: true };
    cluster.annotate("w1", "turn", { ...turn, ready: { [store]: 2 } });
    host.rules = { readySeconds: 10 };
  });
  const state = () => [cluster.cordoned(), cluster.turn("w1")];
  const closed = [[], undefined];

  it("the node is uncordoned, and a slow replica is awaited", () => {
    host.rules = {};
    applications.setPod("store-0", "w1", "unschedulable", "starting", "ready");
    expect([host.end("w1", "drain"), state()]).toEqual([succeeded, closed]);
    expect(host.awaited).toContain("after the turn of w1: shop/store: 1 of 2 pods are Ready\n");
  });

  it("one that does not return stops the run, and the next run still awaits it", () => {
    const stopped =
      /^cp1: end-turn: 10 s after the turn of w1, .*\n {4}shop\/store: 1 of 2 pods are Ready\n {2}fix: .*mayInterrupt: \[shop\/store\]/;
    expect(host.end("w1", "drain").stderr).toMatch(stopped);
    expect(state()).toEqual([[], expect.objectContaining({ kind: "returned" })]);
    expect(host.begin("w1", "drain")).toEqual(begun);
    applications.setPod("store-0", "w1", "starting");
    expect(host.end("w1", "drain").stderr).toMatch(stopped);
    applications.setPod("store-0", "w1", "ready");
    expect([host.end("w1", "drain"), state()]).toEqual([succeeded, closed]);
  });

  it.each([
    ["its owner is scaled down", () => applications.scale("store", 1)],
    ["its owner is deleted", () => applications.deleteOwner("store")],
    ["it may be interrupted", () => (host.rules = { mayInterrupt: ["shop/store"] })],
    ["this is an emergency", () => (host.rules = { emergency: true })],
  ])("it is not awaited if %s", (_, change) => {
    change();
    expect([host.end("w1", "drain"), host.awaited, state()]).toEqual([succeeded, "", closed]);
  });

  it("a repair closes the turn without any condition", () => {
    const outcome = host.end("w1", "drain", { TURN_BEGUN: "no", AFTER_NODE: '{"run":"false"}' });
    expect([outcome, state()]).toEqual([succeeded, closed]);
  });

  it("an uncordon that a webhook refuses is repeated, for a limited time", () => {
    applications.setPod("store-0", "w1", "ready");
    const error = 'Error from server (InternalError): failed calling webhook "a.test"';
    host.extendStub(
      "kubectl",
      `if [[ $* == *" patch "* ]] && (($(grep -c " patch " /stubs/calls) < 22)); then echo '${error}' >&2; exit 1; fi`,
    );
    expect(host.end("w1", "drain").stderr).toContain(
      'the API refuses a change of the Node w1: failed calling webhook "a.test"\n',
    );
    expect([host.end("w1", "drain"), state()]).toEqual([succeeded, closed]);
    expect(host.awaited).toContain("failed calling webhook");
  });
});

it("what was broken before holds nothing up", () => {
  applications.add("web", ["w1", "w2", "w2"]);
  applications.setPod("web-2", "w2", "broken");
  applications.afterEviction("web-0", "web-3", "w2", "ready");
  applications.add("down", ["w1", "w2"]);
  applications.setPod("down-0", "w1", "broken");
  expect([host.begin("w1", "drain"), host.end("w1", "drain")]).toEqual([begun, succeeded]);
  expect([host.awaited, applications.evicted()]).toEqual(["", ["down-0", "web-0"]]);
});

it("the user's cordon stays, and a pod that needs that node is not awaited", () => {
  cluster.cordon("w1");
  applications.add("db", ["w1", "w2"], { kind: "Cluster", localVolumes: true });
  applications.afterEviction("db-0", "db-0", "w1", "unschedulable");
  expect([host.begin("w1", "drain"), host.end("w1", "drain")]).toEqual([begun, succeeded]);
  expect([cluster.cordoned(), cluster.turn("w1")]).toEqual([["w1"], undefined]);
});

it("a DaemonSet is awaited only on the node of the turn", () => {
  applications.add("agent", ["w1", "w2"], { kind: "DaemonSet" });
  cluster.annotate("w1", "turn", { kind: "restart", ready: { "shop/DaemonSet.apps/agent": 1 } });
  applications.setPod("agent-0", "w1", "starting", "starting", "ready");
  applications.setPod("agent-1", "w2", "starting");
  expect(host.end("w1", "restart")).toEqual(succeeded);
  expect(host.awaited).toContain("shop/agent: 0 of 1 pods are Ready");
});

it("a drain that was interrupted goes on, and its cordon does not pass for the user's", () => {
  applications.add("web", ["w1", "w1", "w2"]);
  applications.afterEviction("web-1", "web-3", "w2", "ready");
  host.extendStub(
    "kubectl",
    "[[ $* != */web-1/eviction* ]] || ! mkdir /killed 2>/dev/null || { kill -9 $(</run/kubeadm-ha/turn-w1-lock); exit 1; }",
  );
  expect([host.begin("w1", "drain").code, applications.evicted()]).toEqual([137, ["web-0"]]);
  expect(host.begin("w1", "drain")).toEqual(begun);
  host.rules = { readySeconds: 1 };
  expect(host.end("w1", "drain").stderr).toContain("shop/web: 2 of 3 pods are Ready");
  expect(cluster.cordoned()).toEqual([]);
});

it.each([
  ["no JSON", "$(touch /ran) {"],
  ["fields of other types", { kind: {}, by: [], since: "x", ready: "x", disturbs: 1, cordon: 0 }],
  [
    "commands and odd numbers",
    {
      ...{ kind: "$(touch /ran)", by: "`touch /ran`\nclear" },
      ready: {
        "shop/a[$(touch /ran)]/x": 1,
        "--server=x/Kind/x": 1,
        "shop/Kind/text": "a[$(touch /ran)]",
        "shop/Kind/huge": 1e300,
        "shop/Kind/line\n": 1,
      },
    },
  ],
])("a record with %s, which a kubelet can write, runs nothing and stops no turn", (_, record) => {
  applications.add("web", ["w1", "w2"]);
  for (const name of ["cp1", "w1"]) cluster.annotate(name, "turn", record);
  expect([host.begin("w1", "restart"), host.end("w1", "restart")]).toEqual([begun, succeeded]);
  expect([host.has("/ran"), cluster.turn("w1")]).toEqual([false, undefined]);
});
