import { warningsIn } from "../../../components/programs/warnings";
import type { Applications } from "../../support/applications";
import type { FakeCluster } from "../../support/fakeCluster";
import { InhabitedCluster } from "../../support/inhabitedCluster";
import { succeeded } from "../../support/sandbox";

let host: InhabitedCluster;
let cluster: FakeCluster;
let applications: Applications;
beforeEach(() => {
  host = new InhabitedCluster();
  ({ cluster, applications } = host);
});
afterEach(() => host.remove());

const writes = (): string[] => host.calls("kubectl").filter((call) => !call.includes(" get "));

describe("a worker with the only copy of a volume", () => {
  const loss = expect.stringContaining(
    "loses the data of these claims: shop/data-ledger-0 (the volume pv-data-ledger-0 on w2)",
  );
  beforeEach(() => applications.add("ledger", ["w2"], { kind: "StatefulSet", localVolumes: true }));

  it.each([{}, { emergency: true, mayInterrupt: ["shop/ledger"] }])(
    "is not touched with %j",
    (rules) => {
      host.rules = rules;
      const { code, stderr } = host.keepOnly(["w1"]);
      expect(stderr).toMatch(
        /\n {4}shop\/data-ledger-0 \(the volume .*\n {2}fix: put the node back .*`kubeadm-ha volumes empty w2`.*mayLoseVolumes: \[shop\/data-ledger-0\]/,
      );
      expect([code, writes()]).toEqual([1, []]);
    },
  );

  it("is not touched if the API does not list the volumes", () => {
    host.extendStub("kubectl", "[[ $* != *persistentvolumes* ]] || exit 1");
    expect(host.keepOnly(["w1"]).stderr).toContain("not checked: which volumes the leaving nodes");
    expect(writes()).toEqual([]);
  });

  it("leaves when the user has given it up, without a wait for the pod that needs it", () => {
    host.rules = { mayLoseVolumes: ["shop/data-ledger-0"] };
    applications.afterEviction("ledger-0", "ledger-0", "w2", "unschedulable");
    const { code, stdout } = host.keepOnly(["w1"]);
    expect(warningsIn(stdout)).toEqual([loss, expect.stringContaining("shop/ledger ends")]);
    expect([code, host.awaited, cluster.nodes()]).toEqual([0, "", ["cp1", "w1"]]);
  });

  it("only has it named if the host is gone", () => {
    cluster.addNode("w2", { ready: "Unknown" });
    const { code, stdout } = host.keepOnly(["w1"], { LOST_HOSTS: "w2" });
    expect([code, warningsIn(stdout), cluster.nodes()]).toEqual([0, [loss], ["cp1", "w1"]]);
  });

  it("is not held up by that after a restore, nor by a budget or the user's commands", () => {
    cluster.setRecord("unconfirmed", "w2");
    applications.refuseEviction("ledger-0");
    const { code, stdout } = host.keepOnly(["w1"], { BEFORE_NODE: '{"run":"false"}' });
    expect([code, warningsIn(stdout)[0], cluster.nodes()]).toEqual([0, loss, ["cp1", "w1"]]);
  });
});

it("workers that an application cannot do without together are refused before the first is drained", () => {
  applications.add("web", ["w1", "w2"]);
  expect(host.keepOnly([]).stderr).toMatch(
    /w1, w2 cannot be taken out of service now, .*\n {4}the Deployment shop\/web: /,
  );
  expect(writes()).toEqual([]);
});

it("a worker stays until the pods that have left it are Ready", () => {
  applications.add("web", ["w1", "w2"]);
  applications.afterEviction("web-1", "web-2", "w1", "starting");
  host.rules = { readySeconds: 10 };
  expect(host.keepOnly(["w1"]).stderr).toContain("shop/web: 1 of 2 pods are Ready");
  expect([cluster.nodes(), cluster.cordoned()]).toEqual([["cp1", "w1", "w2"], []]);
  expect(host.keepOnly(["w1"]).stderr).toContain("shop/web: 1 of 2 pods are Ready");
  applications.setPod("web-2", "w1", "ready");
  expect([host.keepOnly(["w1"]), cluster.nodes()]).toEqual([succeeded, ["cp1", "w1"]]);
});

it("a run does not end the turn of another command, or of a node in maintenance", () => {
  for (const [name, by] of Object.entries({ w1: "kubeadm-ha maintenance", w2: "pulumi up" })) {
    cluster.cordon(name);
    cluster.annotate(name, "turn", { kind: "drain", by, cordon: true });
  }
  expect(host.keepOnly(["w1", "w2"], { NODES_IN_MAINTENANCE: "w2" })).toEqual(succeeded);
  expect(writes()).toEqual([]);
});
