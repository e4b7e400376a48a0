import { imagesConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { backupSettings } from "../../../components/render/etcd/backup";
import { backup } from "../../../config/schema/backup";
import { FakeCluster } from "../../support/fakeCluster";
import { FakeEtcd } from "../../support/fakeEtcd";
import { checked, removedFrom } from "../../support/checkedMembers";
import { Sandbox, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let cluster: FakeCluster;
let etcd: FakeEtcd;
const address = (i: number): string => `192.168.1.2${i}`;
const cp = (i: number, identity = "key/1"): string =>
  `cp${i} ${address(i)} ${identity} control-plane\n`;
const w = (i: number, identity = "key/1"): string => `w${i} 192.168.1.10${i} ${identity} worker\n`;
const all = cp(1) + cp(2) + cp(3) + w(1);
const settings = "name=prod\nendpoint=127.0.0.1:6443\nnetwork.podSubnet=10.244.0.0/16\n";

beforeEach(() => {
  machine = new Sandbox();
  cluster = new FakeCluster(machine);
  etcd = new FakeEtcd(machine);
  cluster.setRecord("clusterId", "c1");
  // Clusters of earlier versions have recorded more.
  cluster.setRecord("settings", `${settings}kubernetes.version=1.36.3\n`);
  cluster.setRecord("members", all.trimEnd());
  for (const i of [1, 2, 3]) {
    cluster.addNode(`cp${i}`);
    etcd.add(`cp${i}`, address(i));
  }
  cluster.addNode("w1");
});
afterEach(() => machine.remove());

const check = (members: string, more = {}): Outcome =>
  machine.step("check-members", {
    HOST_NAME: "cp1",
    CLUSTER_ID: "c1",
    SETTINGS: settings,
    MEMBERS: members,
    KUBERNETES_VERSION: "1.37.2",
    KUBEADM_CONFIG: imagesConfiguration("1.37.2", {}),
    IGNORED_CHECKS: "",
    NETWORK_PLUGIN: "flannel",
    OTHER_NETWORKS: "",
    CILIUM_SETTINGS: "",
    ETCD_TOPOLOGY: "stacked",
    REMOVED: removedFrom(cluster.record("members"), members),
    ...more,
  });
const changes = (): string[] => [
  ...machine.calls("kubectl").filter((call) => /delete|patch|eviction|apply/.test(call)),
  ...etcd.changes(),
];
const expectRefused = (outcome: Outcome, message: string): void => {
  expect([outcome.code, outcome.stdout]).toEqual([1, ""]);
  expect(outcome.stderr).toContain(`cp1: check-members: ${message}`);
  expect(outcome.stderr).toContain("\n  fix: ");
  expect(changes()).toEqual([]);
};

it("takes a snapshot before the only member of etcd gets a second one", () => {
  const snapshots = "/var/lib/kubeadm-ha/snapshots";
  machine.write("/var/lib/kubeadm-ha/backup.env", backupSettings(backup.parse({}), {}));
  // A new cluster has nothing to lose.
  cluster.setRecord("members", "");
  expect([check(all), machine.has(snapshots)]).toEqual([checked, false]);
  cluster.setRecord("members", (cp(1) + w(1)).trimEnd());
  expect([check(all), check(all)]).toEqual([checked, checked]);
  expect(machine.list(snapshots)).toHaveLength(1);
});

describe("with an old copy of the state", () => {
  const unknown = "the cluster has members that neither the stack file nor Pulumi's state knows";

  it("refuses to go on without the nodes that have joined since", () => {
    etcd.stop(address(3));
    const outcome = check(cp(1) + cp(2), { REMOVED: "w7" });
    expectRefused(outcome, unknown);
    expect(outcome.stderr).toContain(": cp3 (192.168.1.23), w1 (192.168.1.101)\n");
  });

  it("does not give such a node's address to another", () => {
    const members = `${cp(1) + cp(2) + cp(3)}w2 192.168.1.101 key/2 worker\n`;
    expectRefused(check(members, { REMOVED: "" }), unknown);
  });

  it("passes over a node that a restored snapshot has brought back", () => {
    cluster.setRecord("unconfirmed", "w1");
    expect(check(cp(1) + cp(2) + cp(3), { REMOVED: "" })).toEqual(checked);
  });
});

describe("the record of members", () => {
  it("is not written if it is up to date", () => {
    expect(check(all)).toEqual(checked);
    expect(changes()).toEqual([]);
  });

  it("gets all members before they join", () => {
    cluster.setRecord("members", "");
    expect(check(all)).toEqual(checked);
    expect(cluster.record("members")).toBe(all.trimEnd());
  });

  it("gets new members", () => {
    expect(check(all + w(2))).toEqual(checked);
    expect(cluster.record("members")).toBe((all + w(2)).trimEnd());
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3", "w1"]);
  });

  it("may be longer than an argument or an environment variable", () => {
    const line = (i: number): string =>
      `worker${i} 10.0.${i >> 8}.${i & 255} ${"k".repeat(44)}/1 worker\n`;
    const many = all + Array.from({ length: 2000 }, (_, i) => line(i)).join("");
    expect(many.length).toBeGreaterThan(128 * 1024);
    expect(check(many)).toEqual(checked);
    expect(cluster.record("members")).toBe(many.trimEnd());
  });

  it("keeps removed members until reconcile-members has removed them", () => {
    expect(check(cp(1) + cp(2) + cp(3))).toEqual(checked);
    expect(cluster.record("members")).toBe(all.trimEnd());
    expect(cluster.nodes()).toContain("w1");
  });
});

it("refuses settings that cannot change, each with both values", () => {
  const changed =
    settings.replace("10.244", "10.245").replace("6443", "8443") + "etcd.topology=external\n";
  const { code, stderr } = check(all + w(2), { SETTINGS: changed });
  expect(code).toBe(1);
  expect(stderr.split("\n")).toEqual([
    "cp1: check-members: these settings cannot change in a running cluster: ",
    "    endpoint is 127.0.0.1:6443 in the cluster, 127.0.0.1:8443 in the stack file",
    "    network.podSubnet is 10.244.0.0/16 in the cluster, 10.245.0.0/16 in the stack file",
    "    etcd.topology is unset in the cluster, external in the stack file",
    expect.stringMatching(/^ {2}fix: revert them/),
    "",
  ]);
  expect(changes()).toEqual([]);
});

it("refuses another cluster at the endpoint", () => {
  expectRefused(
    check(all, { CLUSTER_ID: "c2" }),
    "another cluster answers at the endpoint (id c1)\n" +
      "  fix: see that the endpoint leads to this stack's load balancer; no node was changed\n",
  );
});

it("fails if the API does not answer", () => {
  cluster.isDown("The connection to the server was refused");
  expectRefused(check(all), "the Kubernetes API does not answer through the load balancer\n");
});

describe("a removed control plane", () => {
  const without3 = cp(1) + cp(2) + w(1);

  it("keeps its etcd member until reconcile-members if that serves", () => {
    expect(check(without3)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2", "cp3"]);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3", "w1"]);
  });

  it("that is down leaves etcd before the joins, which etcd would refuse because of it", () => {
    etcd.stop(address(3));
    expect(check(without3)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2"]);
    // The node stays in the record, so that reconcile-members deletes its Node.
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3", "w1"]);
    expect(cluster.record("members")).toContain(cp(3).trim());
    machine.forget();
    expect(check(without3)).toEqual(checked);
    expect(changes()).toEqual([]);
  });

  it("whose join was interrupted loses its learner before the joins: etcd accepts one at a time", () => {
    cluster.setRecord("members", (all + cp(4)).trimEnd());
    etcd.add("cp4", address(4), { learner: true });
    expect(check(all)).toEqual(checked);
    expect(etcd.members()).toHaveLength(3);
  });

  it("is not taken for dead if etcd is out of space", () => {
    for (const i of [1, 2, 3]) machine.write(`/etcd/sick/${address(i)}`, "NOSPACE");
    expect(check(without3)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2", "cp3"]);
  });
});

describe("a machine with another address", () => {
  const moved = `w1 192.168.1.109 key/192.168.1.109/1 worker\n`;
  beforeEach(() => {
    cluster.setRecord("members", (cp(1) + cp(2) + cp(3) + w(1, "key/192.168.1.101/1")).trimEnd());
    cluster.setAlive("w1");
  });

  it("is refused while its kubelet runs, with a way to join again", () => {
    const message =
      "w1 is a member with another address than in the stack file\n  fix: revert `address`, or follow kubeadm-ha/docs/operate/endpoint.md#changing-ip-addresses";
    expectRefused(check(cp(1) + cp(2) + cp(3) + moved), message);
  });

  it("loses its Node, so that it joins again, but is not said to lose its volumes", () => {
    cluster.setRecord("unconfirmed", "w1");
    cluster.applications.addVolume("data", "w1");
    expect(check(cp(1) + cp(2) + cp(3) + moved)).toEqual(checked);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3"]);
  });

  it("is refused if its generation was raised: it is another machine, and the old one runs", () => {
    const another = moved.replace("/1 ", "/2 ");
    expectRefused(check(cp(1) + cp(2) + cp(3) + another), "the old machine of w1 still runs");
  });
});

describe("a replaced machine", () => {
  const replaced = cp(1) + cp(2) + cp(3, "new/1") + w(1);

  it("has its old etcd member and its old Node removed, and is recorded", () => {
    etcd.stop(address(3));
    expect(check(replaced)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2"]);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "w1"]);
    expect(cluster.record("members")).toBe(replaced.trimEnd());
  });

  it("may run already if a restored snapshot has the former one, but only until it is recorded", () => {
    const withWorker = (identity: string): string => cp(1) + cp(2) + cp(3) + w(1, identity);
    cluster.setRecord("unconfirmed", "w1");
    cluster.setAlive("w1");
    expect(check(withWorker("-"))).toEqual(checked);
    expect(cluster.record("unconfirmed")).toBe("w1");
    expect(check(withWorker("new/1"))).toEqual(checked);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3"]);
    expect(cluster.record("unconfirmed")).toBe("");
    expect(check(withWorker("newer/1")).stderr).toContain("the old machine of w1 still runs");
  });

  it("keeps its new member and Node in the next run", () => {
    etcd.stop(address(3));
    check(replaced);
    cluster.addNode("cp3", { uid: "new" });
    etcd.add("cp3", address(3));
    machine.forget();
    expect(check(replaced)).toEqual(checked);
    expect(changes()).toEqual([]);
  });

  it("may be a worker, which does not concern etcd", () => {
    expect(check(cp(1) + cp(2) + cp(3) + w(1, "new/1"))).toEqual(checked);
    expect(machine.calls("etcdctl")).toEqual([]);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3"]);
  });

  it("only has the volumes named that were on its old disks", () => {
    cluster.applications.addVolume("data", "w1");
    const { code, stdout } = check(cp(1) + cp(2) + cp(3) + w(1, "new/1"));
    expect(stdout).toMatch(/^warning .* loses the data of these claims: shop\/data .*\n\d{10}$/);
    expect([code, cluster.nodes()]).toEqual([0, ["cp1", "cp2", "cp3"]]);
  });

  it("may be the first control plane: another member of etcd is asked", () => {
    etcd.stop(address(1));
    expect(check(cp(1, "new/1") + cp(2) + cp(3) + w(1))).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp2", "cp3"]);
    expect(cluster.nodes()).toEqual(["cp2", "cp3", "w1"]);
  });

  it("may have another address: the recorded one identifies the old member", () => {
    etcd.stop(address(3));
    expect(check(cp(1) + cp(2) + "cp3 192.168.1.99 new/1 control-plane\n" + w(1))).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2"]);
  });

  const stillRuns =
    "the old machine of cp3 still runs, and the stack file now has another one under this name\n";

  it("is refused while the old one's kubelet renews its lease", () => {
    cluster.setAlive("cp3");
    expectRefused(check(replaced), stillRuns);
  });

  it("is refused also if that kubelet renews its lease only every 30 s, as the lease's duration says", () => {
    machine.write("/cluster/lease-seconds", "120");
    cluster.setLease("cp3", new Date(Date.now() - 100_000));
    cluster.setAlive("cp3", 4);
    expectRefused(check(replaced), stillRuns);
  });

  it.each([
    ["expired", 120_000],
    ["is not renewed any more", 0],
  ])("is accepted if the old one's lease %s", (_, age) => {
    etcd.stop(address(3));
    cluster.setLease("cp3", new Date(Date.now() - age));
    expect(check(replaced)).toEqual(checked);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "w1"]);
  });
});

describe("a new name at an old address", () => {
  const renamed = `${cp(1)}${cp(2)}cp4 ${address(3)} new/1 control-plane\n${w(1)}`;

  it("frees the address before the join: the old etcd member and the old Node go", () => {
    etcd.stop(address(3));
    expect(check(renamed)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2"]);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "w1"]);
  });

  it.each([true, false])("keeps its new member in the next run; it runs: %s", (running) => {
    etcd.stop(address(3));
    check(renamed);
    etcd.add("cp4", address(3), { running });
    expect(check(renamed)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp1", "cp2", "cp4"]);
  });

  it("keeps its member if that is the only one, after a restore", () => {
    for (const name of ["cp1", "cp2", "cp3"]) etcd.remove(name);
    etcd.add("cp4", address(3));
    expect(check(renamed)).toEqual(checked);
    expect(etcd.voters()).toEqual(["cp4"]);
  });

  it("may be a worker's, unless the old one still runs", () => {
    const members = cp(1) + cp(2) + cp(3) + w(1, "new/1").replace("w1", "w2");
    cluster.setAlive("w1");
    expectRefused(check(members), "w1 still runs, and the stack file now has another machine at");
    machine.delete("/cluster/alive/w1");
    expect(check(members)).toEqual(checked);
    expect(cluster.nodes()).toEqual(["cp1", "cp2", "cp3"]);
  });
});

describe("a host in maintenance", () => {
  it("keeps its recorded line, whatever its entry says", () => {
    const moved = "cp3 192.168.1.99 - control-plane\n";
    expect(check(cp(1) + cp(2) + moved + w(1, "-"))).toEqual(checked);
    expect(cluster.record("members")).toBe(all.trimEnd());
    expect(changes()).toEqual([]);
  });

  it("that has never joined is recorded after the maintenance", () => {
    expect(check(all + w(2, "-"))).toEqual(checked);
    expect(cluster.record("members")).toBe(all.trimEnd());
    expect(check(all + w(2))).toEqual(checked);
    expect(cluster.record("members")).toBe((all + w(2)).trimEnd());
  });
});

describe("a change that would cost stacked etcd its majority is refused:", () => {
  it("the replacement of two of three control planes", () => {
    expectRefused(
      check(cp(1) + cp(2, "new/1") + cp(3, "new/1") + w(1)),
      "etcd has 3 voting members and needs 2; without cp2,cp3 only 1 would be healthy\n",
    );
  });

  it("the removal of one and the replacement of another", () => {
    expectRefused(
      check(cp(1) + cp(2, "new/1") + w(1)),
      "etcd has 3 voting members and needs 2; without cp2,cp3 only 1 would be healthy\n",
    );
  });

  it("the replacement of one while another is down", () => {
    etcd.stop(address(2));
    expectRefused(
      check(cp(1) + cp(2) + cp(3, "new/1") + w(1)),
      "etcd has 3 voting members and needs 2; without cp3 only 1 would be healthy\n",
    );
  });

  it("with advice that fits the reason", () => {
    etcd.stop(address(2));
    expect(check(cp(1) + w(1)).stderr).toContain("at most 1 of these hosts in each run");
    expect(check(cp(1) + cp(2) + w(1)).stderr).toContain("fix: bring the other members back");
  });

  it("but not beside a learner, which does not vote", () => {
    etcd.stop(address(3));
    etcd.add("cp4", address(4), { learner: true });
    expect(check(cp(1) + cp(2) + cp(3, "new/1") + w(1))).toEqual(checked);
  });

  it("but not the way back to one member while all serve", () => {
    expect(check(cp(1) + w(1))).toEqual(checked);
  });

  it("but not the removal of two of five", () => {
    for (const i of [4, 5]) etcd.add(`cp${i}`, address(i));
    cluster.setRecord("members", (all + cp(4) + cp(5)).trimEnd());
    expect(check(all)).toEqual(checked);
  });

  it("but not the removal of a worker, even without a majority", () => {
    etcd.stop(address(2));
    etcd.stop(address(3));
    expect(check(cp(1) + cp(2) + cp(3))).toEqual(checked);
  });
});

it("leaves an external etcd to check-etcd-members", () => {
  const replaced = cp(1) + cp(2, "new/1") + w(1);
  expect(check(replaced, { ETCD_TOPOLOGY: "external" })).toEqual(checked);
  expect(machine.calls("etcdctl")).toEqual([]);
  expect(cluster.nodes()).toEqual(["cp1", "cp3", "w1"]);
});

describe("dual stack", () => {
  const dual = `${settings}network.ipv6.podSubnet=fd00::/56\n`;
  const members = (last: string): string => all.replace("worker", `worker 2001:db8::${last}`);

  it("cannot be turned on or off", () => {
    const fixed =
      "these settings cannot change in a running cluster: \n    network.ipv6.podSubnet is";
    expectRefused(check(members("1"), { SETTINGS: dual }), `${fixed} unset in the cluster`);
    cluster.setRecord("settings", dual);
    expectRefused(check(all), `${fixed} fd00::/56 in the cluster, unset in the stack file`);
  });

  it("a member keeps its IPv6 address", () => {
    cluster.setRecord("members", members("1").trimEnd());
    expect(check(members("1"))).toEqual(checked);
    expectRefused(
      check(members("2")),
      "w1 is a member with the IPv6 address 2001:db8::1, and the stack file has 2001:db8::2",
    );
  });
});

describe("an existing etcd on the control planes", () => {
  const existing = {
    ETCD_TOPOLOGY: "existing",
    ETCD_ENDPOINTS: `https://${address(1)}:2379`,
    ETCD_PREFIX: "/registry/",
  };
  beforeEach(() => {
    machine.stub("getent");
    machine.stub("ip");
  });

  it("keeps its majority when nodes leave", () => {
    expectRefused(
      check(cp(1) + w(1), existing),
      "your etcd has 3 voting members and needs 2; without cp2 cp3 only 1",
    );
    etcd.stop(address(2));
    expectRefused(
      check(cp(1) + cp(2) + w(1), existing),
      "your etcd has 3 voting members and needs 2; without cp3 only 1",
    );
  });

  it("lets one of three leave, and keeps its member", () => {
    expect([check(cp(1) + cp(2) + w(1), existing), etcd.changes()]).toEqual([checked, []]);
  });
});
