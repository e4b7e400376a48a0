// Rollbacks through whole runs: what is refused, which steps run, and in which order.
import { wantedEtcdRelease } from "../../../components/state/intermediateEtcd";
import { withVersionUpgraded } from "../../../config/facts/kubeadmImages";
import { beginRun, edited, type State } from "../../support/plans";
import { standardInput } from "../../support/product";
import { expectOrder, up, type Run } from "../../support/runs";
import { specOf } from "../../support/spec";
import { agent, hosts, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: () => Promise.resolve(),
}));

const at = (version: string, rollback?: object, base: object = stackFile({}, agent)) =>
  edited(base, (file) => (file.kubernetes = { version, ...(rollback && { rollback }) }));
const back = at("1.36.4", { from: "1.37.3" });
const restoring = (file: object) => ({
  ...file,
  restore: { reason: "broken", evenIfHealthy: true },
});

let former: State;
let upgraded: State;
let rollback: Run;
beforeAll(async () => {
  jest.spyOn(console, "warn").mockImplementation();
  former = (await up((await up({}, at("1.35.3"))).state, at("1.36.4"))).state;
  upgraded = (await up(former, at("1.37.3"))).state;
  rollback = await up(upgraded, back);
}, 180_000);

async function refusals(state: State, file: object): Promise<string> {
  const { plan } = await beginRun(state, file);
  return plan.refusals.map(({ problem, fix }) => `${problem}; ${fix}`).join("\n");
}

async function turns(state: State, file: object): Promise<string[]> {
  const { rollout } = await beginRun(state, file);
  return rollout.turns.map(({ node, step, kind }) => `${node} ${step} ${kind}`);
}

describe("the plan refuses", () => {
  it.each([undefined, { from: "1.37.4" }])(
    "the confirmation %j, with the line to add",
    async (section) => {
      expect(await refusals(upgraded, at("1.36.4", section))).toMatch(
        /needs your confirmation; .*\n {4}rollback: \{ from: 1\.37\.3 \}$/,
      );
    },
  );

  it("two minor versions, at once or one after the other", async () => {
    const further = at("1.35.3", { from: "1.36.4" });
    expect(await refusals(upgraded, further)).toContain("can only go back to 1.36");
    expect(await refusals(rollback.state, further)).toContain("only the last upgrade");
  });

  it("a version that the cluster has never had", async () => {
    const { state } = await up({}, at("1.37.3"));
    expect(await refusals(state, back)).toContain("only the last upgrade that this stack has made");
  });

  it("the removal of the section without an upgrade, which would downgrade etcd", async () => {
    expect(await refusals(rollback.state, at("1.36.4"))).toContain("etcd has kept 3.7.0");
    expect(await refusals(rollback.state, at("1.37.3"))).toBe("");
  });

  it("an add-on that needs the newer version", async () => {
    const manifest =
      "{ apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule, metadata: { name: a } }";
    expect(await refusals(upgraded, { ...back, addons: [{ name: "gpu", manifest }] })).toContain(
      "the add-on gpu has objects that Kubernetes 1.36.4 does not serve: DeviceTaintRule/a",
    );
  });

  it("a new machine as the first control plane, and not as another one", async () => {
    const replacing = (i: number) => edited(back, (file) => (file.controlPlanes[i].generation = 2));
    expect(await refusals(upgraded, replacing(0))).toContain("cp1 is a new machine");
    expect(await refusals(upgraded, replacing(2))).toBe("");
  });

  it("a change of keys in the same run", async () => {
    expect(await refusals({ ...upgraded, id: {} }, { ...back, keys: { extensions: 1 } })).toContain(
      "and change keys",
    );
  });

  it("no older patch release", async () => {
    expect(await refusals(upgraded, at("1.37.2"))).toBe("");
  });
});

it("the section is invalid beside any other minor version", async () => {
  await expect(up(rollback.state, at("1.37.3", { from: "1.37.3" }))).rejects.toThrow(
    "remove this section to upgrade again",
  );
});

describe("a rollback", () => {
  it("checks before any host changes, and then goes from kube-proxy over the kubelets to the API servers", () => {
    const ready = rollback.get("random:index/randomId:RandomId", "hosts-ready");
    expect(String(ready.dependencies)).toContain("cp1-rollback-check");
    const kubelets = ["cp1-kubelet-rollback", "cp2-kubelet-rollback", "cp3-kubelet-rollback"];
    const updates = ["w1", "w2", "cp1", "cp2", "cp3"].map((node) => `${node}-update`);
    expectOrder(rollback, "w2-prepare", "addons", ...kubelets, ...updates, "cp1-join", "verify");
  });

  it("drains each node once, and asks for its downloads also without a mirror", async () => {
    expect(await turns(upgraded, back)).toEqual([
      ...["cp1", "cp2", "cp3"].map((node) => `${node} kubelet-rollback drain`),
      ...["w1 update drain", "w2 update drain"],
      ...["cp1", "cp2", "cp3"].map((node) => `${node} update restart`),
    ]);
    expect((await beginRun(upgraded, back)).downloads?.prepared).toHaveLength(5);
  });

  it("keeps the release of a stacked etcd, and of an external one", async () => {
    const { parameters } = standardInput(rollback.command("cp1-update"));
    expect(parameters["KUBEADM_CONFIG"]).toContain("imageTag: 3.7.0-0");
    const checksumsFile = `${__dirname}/../../support/etcd-SHA256SUMS`;
    const etcd = { topology: "external", hosts: hosts("etcd", 3, 31), checksumsFile };
    const external = await up({}, { ...back, etcd });
    expect(standardInput(external.command("etcd1-join")).parameters["ETCD_VERSION"]).toBe("3.7.5");
    expect(external.ran.filter((name) => name.includes("rollback"))).toEqual([]);
  });

  it("leaves nothing for the next run to do or to delete", async () => {
    const next = await up(rollback.state, back);
    expect(next.ran).toEqual([]);
    expect(Object.keys(next.state).sort()).toEqual(Object.keys(rollback.state).sort());
  });

  it("of half an upgrade only drains the nodes that have the newer kubelet", async () => {
    const { state } = await up(former, at("1.37.3"), "cp2-update");
    const drains = (await turns(state, back)).filter((turn) => turn.endsWith("drain"));
    expect(drains).toEqual(["cp1 kubelet-rollback drain"]);
  });

  it("that is interrupted checks again and goes on, or becomes an upgrade with turns", async () => {
    const { state } = await up(upgraded, back, "w2-update");
    const { ran } = await up(state, back);
    expect(ran.filter((name) => /rollback|^\w+-update$/.test(name)).sort()).toEqual([
      "cp1-rollback-check",
      "cp1-update",
      "cp2-update",
      "cp3-update",
      "w2-update",
    ]);
    const again = await up(state, at("1.37.3"));
    expectOrder(again, "cp3-update", "addons", "w1-update");
    expect(await turns(state, at("1.37.3"))).toEqual(
      ["cp1", "cp2", "cp3", "w1"].map((node) => `${node} update drain`),
    );
  });

  it("after a second upgrade that has failed drains in a turn, too", async () => {
    const { state } = await up(rollback.state, at("1.37.3"), "cp2-update");
    expect(await turns(state, back)).toContain("cp1 kubelet-rollback drain");
  });

  it("of an upgrade that has failed in the first control plane keeps its order when it is resumed", async () => {
    const failed = await up(former, at("1.37.3"), "cp1-update");
    const stopped = await up(failed.state, back, "addons");
    expect((await up(stopped.state, back)).ran).toContain("cp1-kubelet-rollback");
  });

  it("leaves etcd's release to a later version in a bundle", () => {
    const spec = specOf(back);
    const releases = ["1.36.8", "1.38.0"].map((version) =>
      wantedEtcdRelease(withVersionUpgraded(spec, version)),
    );
    expect(releases).toEqual(["3.7.0", "3.7.3"]);
  });

  it("takes a worker back when it returns from maintenance", async () => {
    const away = await up(
      upgraded,
      edited(back, (file) => (file.workers[1].maintenance = true)),
    );
    const { parameters } = standardInput(away.command("cp1-rollback-check"));
    expect(parameters["OWN_NODES"]?.split(" ")).not.toContain("w2");
    expect(await turns(away.state, back)).toEqual(["w2 update drain"]);
  });
});

describe("with a restore", () => {
  const ofRollback = ({ ran }: Run) => ran.filter((name) => /^cp1-.*rollback/.test(name)).sort();

  it("the control planes go back in place, once the source is accepted", async () => {
    const run = await up(upgraded, restoring(back));
    expect(ofRollback(run)).toEqual(["cp1-rollback-in-place"]);
    expectOrder(
      run,
      "fetch-snapshot",
      "cp3-stop-etcd",
      "cp2-rollback-in-place",
      "restore",
      "w1-update",
    );
    expect((await up(run.state, restoring(back))).ran).toEqual([]);
    const { state } = await up(upgraded, restoring(back), "cp2-return");
    expect(ofRollback(await up(state, restoring(back)))).toEqual([]);
  });

  it("that has ended, or that follows the rollback, nothing goes back in place", async () => {
    const { state } = await up(upgraded, restoring(at("1.37.3")));
    expect(ofRollback(await up(state, restoring(back)))).toEqual([
      "cp1-kubelet-rollback",
      "cp1-rollback-check",
    ]);
    expect(ofRollback(await up(rollback.state, restoring(back)))).toEqual([]);
  });

  it("that has begun with the newer version, the rollback is refused", async () => {
    const { state } = await up(upgraded, restoring(at("1.37.3")), "cp2-return");
    expect(await refusals(state, restoring(back))).toContain("write another restore.reason");
  });
});
