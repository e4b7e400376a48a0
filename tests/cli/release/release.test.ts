import { hostsToRelease, refuseRunUnderWay } from "../../../cli/commands/release/hosts";
import { Release } from "../../../cli/commands/release/release";
import { releasePlan, stackAdvice } from "../../../cli/commands/release/texts";
import type { ClusterState } from "../../../cli/shared/project/state";
import { assignments } from "../../../components/text/assignments";
import { Failure } from "../../../config/common/failure";
import { separateLostHosts } from "../../../config/facts/lostHosts";
import { hostEntriesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { hosts, stackFile, withOwnSettings } from "../../support/stackFile";

const small = specOf(stackFile({ controlPlanes: 1, workers: 1 }));
const external = specOf(stackFile({ controlPlanes: 2, workers: 1, etcd: 3 }));
const named = (spec: Spec) => ({ ...spec, name: "prod" });

describe("the hosts of a release", () => {
  const step = (host: string, suffix: string) => ({
    urn: "",
    type: "command:remote:Command",
    name: `cluster-${host}-${suffix}`,
    inputs: {
      create: "",
      stdin: assignments({ HOST_NAME: host, ROLE: "worker", CLUSTER_ID: "c1" }),
    },
    outputs: {},
  });
  const stateOf = (prepared: string[], lost: string[] = []): ClusterState => ({
    component: "cluster",
    resources: [
      ...[...prepared, ...lost].map((host) => step(host, "teardown")),
      ...prepared.map((host) => step(host, "prepare")),
    ],
  });
  const chosen = (spec: Spec, state: ClusterState) =>
    hostsToRelease(separateLostHosts(named(spec)), state);
  const withSecond = (flag: object): Spec => {
    const workers = hosts("w", 2, 100).map((one, i) => ({ ...one, ...(i === 1 && flag) }));
    return specOf(stackFile({ controlPlanes: 1 }, { workers }));
  };
  const applied = ["lb1", "cp1", "w1"];

  it("are those of the state, also after a destroy that has failed at the claims", () => {
    const all = { clusterId: "c1", entries: hostEntriesOf(small) };
    expect(chosen(small, stateOf(applied))).toEqual(all);
    expect(chosen(small, stateOf([], applied))).toEqual(all);
  });

  it("must not lack one that a destroy would erase, nor have a new one", () => {
    expect(() => chosen(small, stateOf([...applied, "w2"]))).toThrow("differ in these hosts: w2;");
    expect(() => chosen(small, stateOf(["lb1", "cp1"]))).toThrow("differ in these hosts: w1;");
  });

  it("must not be in maintenance", () => {
    expect(() => chosen(withSecond({ maintenance: true }), stateOf([...applied, "w2"]))).toThrow(
      "in maintenance: w2; nothing was changed",
    );
  });

  it("leave out a lost host once a run has dropped it", () => {
    const spec = withSecond({ gone: true });
    expect(chosen(spec, stateOf(applied, ["w2"])).entries).toHaveLength(3);
    expect(() => chosen(spec, stateOf([...applied, "w2"]))).toThrow("differ in these hosts: w2;");
  });
});

it("a run of Pulumi that has begun an operation is refused", () => {
  const exported = (deployment: object) => JSON.stringify({ deployment });
  expect(() => refuseRunUnderWay(exported({ resources: [] }))).not.toThrow();
  expect(() => refuseRunUnderWay(exported({ pending_operations: [{}] }))).toThrow("under way");
});

describe("a release", () => {
  /** @param failing calls as `ACTION HOST`. */
  function releaseOf(spec: Spec, ...failing: string[]) {
    const calls: string[] = [];
    const released = { clusterId: "c1", entries: hostEntriesOf(spec) };
    const run = (host: string, _: string, { ACTION }: any) => {
      calls.push(`${ACTION} ${host}`);
      if (!failing.includes(`${ACTION} ${host}`)) return Promise.resolve("");
      return Promise.reject(new Failure("no answer", { host, code: "unreachable" }));
    };
    return { calls, release: new Release(spec, released, { run }, () => undefined) };
  }
  const onAll = (action: string) => ["lb1", "cp1", "w1"].map((host) => `${action} ${host}`);

  it("holds all hosts, marks all, and only then removes something", async () => {
    const { calls, release } = releaseOf(small);
    await release.run();
    expect(calls).toEqual([
      ...onAll("hold"),
      ...onAll("mark"),
      ...["clean-cluster cp1", "clean-etcd cp1"],
      ...onAll("clean-host"),
    ]);
  });

  it("removes the keys of an external etcd on one of its hosts", async () => {
    const { calls, release } = releaseOf(external);
    await release.run();
    expect(calls.filter((call) => call.startsWith("clean-etcd"))).toEqual(["clean-etcd etcd1"]);
  });

  it("names all hosts that fail the check", async () => {
    const { calls, release } = releaseOf(small, "check lb1", "check w1");
    await expect(release.check()).rejects.toThrow(
      new Failure("lb1: no answer\nw1: no answer\nNothing was changed."),
    );
    expect(calls).toEqual(onAll("check"));
  });

  it.each([
    ["hold", "mark"],
    ["mark", "clean"],
  ])("that cannot %s a host does not %s any", async (action, next) => {
    const { calls, release } = releaseOf(small, `${action} lb1`);
    await expect(release.run()).rejects.toThrow("lb1: no answer");
    expect(calls).toContain(`${action} w1`);
    expect(calls.filter((call) => call.startsWith(next))).toEqual([]);
  });
});

describe("the user is told", () => {
  const texts = (spec: Spec) => releasePlan(named(spec)) + stackAdvice(named(spec), "s", "cluster");

  it("only what concerns this cluster", () => {
    expect(texts(small)).toContain("hosts: lb1, cp1, w1\n");
    expect(texts(small)).not.toMatch(/etcd's CA|unprotect|exporter|patches|false/);
  });

  it("to save the key of an external etcd's CA before the state is emptied", () => {
    expect(texts(external)).toMatch(/save the key of etcd's CA.*cluster-etcd-ca[^]*pulumi destroy/);
  });

  it("that kubeadm's records lack a node's own settings", () => {
    const spec = specOf(withOwnSettings({ w1: { kubelet: { maxPods: 50 } } }));
    expect(texts(spec)).toContain("`kubeadm upgrade` drops them");
  });

  it("of serving certificates, and of the protection", () => {
    const spec = specOf(stackFile({}, { profile: "hardened", protect: true }));
    expect(texts(spec)).toMatch(/approving the kubelets' serving[^]*pulumi state unprotect/);
  });
});
