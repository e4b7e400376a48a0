import { addressOf } from "../../support/etcdHost";
import { FakeEtcdHost } from "../../support/fakeEtcdHost";
import { checked, removedFrom } from "../../support/checkedMembers";
import { Sandbox, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let etcd: FakeEtcdHost;
const line = (name: string, identity = "key/1"): string =>
  `${name} ${addressOf(name)} ${identity}\n`;
const three = line("etcd1") + line("etcd2") + line("etcd3");
const five = three + line("etcd4") + line("etcd5");

beforeEach(() => {
  machine = new Sandbox();
  etcd = new FakeEtcdHost(machine);
  etcd.setRecord("cluster", "c1");
  etcd.setRecord("members", three.trimEnd());
  etcd.setRecord("version", "1.37.2");
  etcd.countEntries(30_000);
  for (const name of ["etcd1", "etcd2", "etcd3"]) etcd.add(name, addressOf(name));
});
afterEach(() => machine.remove());

const check = (members: string, more = {}): Outcome =>
  machine.step("check-etcd-members", {
    HOST_NAME: "etcd1",
    CLUSTER_ID: "c1",
    ETCD_VERSION: "3.7.3",
    KUBERNETES_VERSION: "1.37.2",
    MEMBERS: members,
    REMOVED: removedFrom(etcd.record("members"), members),
    ...more,
  });
const expectRefused = (outcome: Outcome, message: string): void => {
  expect(outcome.code).toBe(1);
  expect(outcome.stderr).toContain(`etcd1: check-etcd-members: ${message}`);
  expect(outcome.stderr).toContain("\n  fix: ");
  expect(etcd.changes()).toEqual([]);
};

describe("a recorded member that the state does not know", () => {
  it("is not removed, even if it is down", () => {
    etcd.stop(addressOf("etcd3"));
    expectRefused(
      check(line("etcd1") + line("etcd2"), { REMOVED: "" }),
      `the cluster has members that neither the stack file nor Pulumi's state knows, so the state is an old copy: etcd3 (${addressOf("etcd3")})`,
    );
  });

  it("is no obstacle if only the record of a restored snapshot has it", () => {
    etcd.setRecord("members", five.trimEnd());
    expect(check(three, { REMOVED: "" }).code).toBe(0);
  });
});

describe("the record of members", () => {
  it("is not written if it is up to date", () => {
    expect(check(three)).toEqual(checked);
    expect(etcd.changes()).toEqual([]);
  });

  it("gets new members before they join", () => {
    expect(check(five)).toEqual(checked);
    expect(etcd.record("members")).toBe(five.trimEnd());
    expect(etcd.members()).toHaveLength(3);
  });

  it("is written again if the leader dies before it confirms", () => {
    machine.write("/etcd/leaderless", "1\n");
    expect(check(five)).toEqual(checked);
    expect(etcd.record("members")).toBe(five.trimEnd());
  });

  it("must be written: a failure is reported with etcd's message", () => {
    machine.write("/etcd/leaderless", "9\n");
    const { code, stderr } = check(five);
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /etcd1: check-etcd-members: etcd does not accept a write[^]*etcdserver: request timed out\n {2}fix: see that enough of its members are healthy for quorum/,
    );
    expect(etcd.record("members")).toBe(three.trimEnd());
  });
});

describe("a removed member", () => {
  it("that serves stays, in etcd and in the record, until reconcile-etcd-members", () => {
    for (const name of ["etcd4", "etcd5"]) etcd.add(name, addressOf(name));
    etcd.setRecord("members", five.trimEnd());
    expect(check(three)).toEqual(checked);
    expect(etcd.members()).toHaveLength(5);
    expect(etcd.record("members")).toBe(five.trimEnd());
  });

  it("that is down leaves etcd before the joins, which etcd would refuse because of it", () => {
    etcd.stop(addressOf("etcd2"));
    const wanted = line("etcd1") + line("etcd3") + line("etcd4");
    expect(check(wanted)).toEqual(checked);
    expect(etcd.voters()).toEqual(["etcd1", "etcd3"]);
    expect(etcd.record("members")).toBe((wanted + line("etcd2")).trimEnd());
  });

  it("leaves etcd even if etcd does not answer in time", () => {
    etcd.stop(addressOf("etcd2"));
    machine.write("/etcd/late", "");
    expect(check(line("etcd1") + line("etcd3") + line("etcd4"))).toEqual(checked);
    expect(etcd.voters()).toEqual(["etcd1", "etcd3"]);
  });
});

it("removes the old member at the address of a host with a new name, and never the new one", () => {
  const renamed = `${line("etcd1")}${line("etcd2")}etcd4 ${addressOf("etcd3")} new/1\n`;
  etcd.stop(addressOf("etcd3"));
  expect(check(renamed)).toEqual(checked);
  expect(etcd.voters()).toEqual(["etcd1", "etcd2"]);
  etcd.add("etcd4", addressOf("etcd3"), { running: false });
  expect(check(renamed)).toEqual(checked);
  expect(etcd.voters()).toEqual(["etcd1", "etcd2", "etcd4"]);
});

it("removes the learners of interrupted joins", () => {
  etcd.add("etcd7", addressOf("etcd7"), { learner: true });
  expect(check(three)).toEqual(checked);
  expect(etcd.changes()).toEqual(["member remove id-etcd7"]);
});

describe("without a majority", () => {
  it("the members that run are reported", () => {
    etcd.stop(addressOf("etcd1"));
    etcd.stop(addressOf("etcd3"));
    expectRefused(
      check(three),
      "etcd has no quorum: 1 of the 3 members in the stack file can be reached (etcd2); nothing was changed\n",
    );
  });

  it("there may be no member that runs", () => {
    for (const name of ["etcd1", "etcd2", "etcd3"]) etcd.stop(addressOf(name));
    expectRefused(check(three), "no etcd member answers; nothing was started\n");
  });
});

describe("another etcd is refused", () => {
  it("by its record", () => {
    expectRefused(
      check(three, { CLUSTER_ID: "c2" }),
      "the etcd at 192.168.1.31 belongs to another cluster (id c1); nothing was changed",
    );
  });

  it("without a record", () => {
    etcd.setRecord("cluster", "");
    expectRefused(check(three), "the etcd at 192.168.1.31 has no record of kubeadm-ha");
  });
});

describe("a release of etcd", () => {
  const runs = (version: string): void => {
    for (const name of ["etcd1", "etcd2", "etcd3"]) {
      machine.write(`/etcd/version/${addressOf(name)}`, version);
    }
  };

  it("that is older than the running one is refused", () => {
    expectRefused(
      check(three, { ETCD_VERSION: "3.6.16" }),
      "etcd runs 3.7.3 and the stack file wants 3.6.16: etcd cannot be downgraded\n",
    );
  });

  it("that is older than one member's is refused: an interrupted upgrade can only continue", () => {
    machine.write(`/etcd/version/${addressOf("etcd3")}`, "3.7.10");
    expectRefused(
      check(three),
      "etcd runs 3.7.10 and the stack file wants 3.7.3: etcd cannot be downgraded",
    );
  });

  it("that skips a minor version is refused", () => {
    runs("3.5.35");
    expectRefused(
      check(three),
      "etcd runs 3.5.35 and the stack file wants 3.7.3: etcd upgrades one minor version at a time",
    );
  });

  it.each([
    ["3.6.10", "3.7.3", "3.6.11"],
    ["3.5.31", "3.6.16", "3.5.32"],
  ])("is refused if etcd's upgrade guide does: %s to %s", (from, to, lowest) => {
    runs(from);
    expectRefused(
      check(three, { ETCD_VERSION: to }),
      `etcd runs ${from}: upgrades to 3.${to[2]} are safe from ${lowest} on`,
    );
  });

  it("is accepted if the intermediate release comes first, and etcd's log is made ready", () => {
    runs("3.6.8");
    machine.write("/etcd/entries", "8500\n");
    expect(check(three, { INTERMEDIATE_ETCD: "3.6.11" })).toEqual(checked);
    expect(machine.read("/etcd/entries")).toBe("10501\n");
  });

  it.each([
    ["3.6.11", "3.7.3"],
    ["3.5.32", "3.6.16"],
    ["3.5.9", "3.5.35"],
    ["3.7.3", "3.7.10"],
  ])("is accepted: %s to %s", (from, to) => {
    runs(from);
    expect(check(three, { ETCD_VERSION: to })).toEqual(checked);
  });
});

describe("a replaced machine", () => {
  const replaced = line("etcd1") + line("etcd2") + line("etcd3", "new/1");

  it("has its old member removed, and is recorded", () => {
    etcd.stop(addressOf("etcd3"));
    expect(check(replaced)).toEqual(checked);
    expect(etcd.voters()).toEqual(["etcd1", "etcd2"]);
    expect(etcd.record("members")).toBe(replaced.trimEnd());
  });

  it("keeps its new member in the next run", () => {
    etcd.stop(addressOf("etcd3"));
    check(replaced);
    etcd.add("etcd3", addressOf("etcd3"));
    machine.forget();
    expect(check(replaced)).toEqual(checked);
    expect(etcd.changes()).toEqual([]);
  });

  it("may be the first host, which runs this step", () => {
    etcd.stop(addressOf("etcd1"));
    expect(check(line("etcd1", "new/1") + line("etcd2") + line("etcd3"))).toEqual(checked);
    expect(etcd.voters()).toEqual(["etcd2", "etcd3"]);
  });

  it("may have another address: the recorded one identifies the old member", () => {
    etcd.stop(addressOf("etcd3"));
    const moved = line("etcd1") + line("etcd2") + "etcd3 192.168.1.99 new/1\n";
    expect(check(moved)).toEqual(checked);
    expect(etcd.voters()).toEqual(["etcd1", "etcd2"]);
  });

  it("is refused while the old one serves", () => {
    expectRefused(
      check(replaced),
      "the old machine of etcd3 still runs, and the stack file now has another one under this name\n",
    );
  });
});

it("keeps the recorded line of a host in maintenance, and records none that has never joined", () => {
  etcd.stop(addressOf("etcd3"));
  const moved = "etcd3 192.168.1.99 -\n";
  expect(check(line("etcd1") + line("etcd2") + moved + line("etcd4", "-"))).toEqual(checked);
  expect(etcd.record("members")).toBe(three.trimEnd());
  expect(etcd.changes()).toEqual([]);
});

describe("a change that would cost etcd its majority is refused:", () => {
  it("the removal of two of three members, unless all serve, so that they can leave in turn", () => {
    etcd.stop(addressOf("etcd3"));
    expectRefused(
      check(line("etcd1")),
      "etcd has 3 voting members and needs 2; without etcd2,etcd3 only 1 would be healthy\n",
    );
    etcd.start(addressOf("etcd3"));
    expect(check(line("etcd1")).code).toBe(0);
    expect(etcd.voters()).toEqual(["etcd1", "etcd2", "etcd3"]);
  });

  it("the removal of one and the replacement of another", () => {
    etcd.stop(addressOf("etcd2"));
    expectRefused(
      check(line("etcd1") + line("etcd2", "new/1")),
      "etcd has 3 voting members and needs 2; without etcd2,etcd3 only 1 would be healthy\n",
    );
  });

  it("the removal of one while another is down", () => {
    etcd.stop(addressOf("etcd2"));
    expectRefused(
      check(line("etcd1") + line("etcd2") + line("etcd4")),
      "etcd has 3 voting members and needs 2; without etcd3 only 1 would be healthy\n",
    );
  });

  it("the removal of two of five, unless the other three are healthy", () => {
    for (const name of ["etcd4", "etcd5"]) etcd.add(name, addressOf(name));
    etcd.setRecord("members", five.trimEnd());
    etcd.stop(addressOf("etcd1"));
    expectRefused(
      check(three),
      "etcd has 5 voting members and needs 3; without etcd4,etcd5 only 2 would be healthy\n",
    );
    etcd.start(addressOf("etcd1"));
    expect(check(three)).toEqual(checked);
  });
});

it("creates a snapshot before a new version of Kubernetes, once", () => {
  const snapshots = "/var/lib/kubeadm-ha/snapshots";
  machine.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=99\n");
  expect(check(three)).toEqual(checked);
  expect(machine.has(snapshots)).toBe(false);
  const upgrade = { KUBERNETES_VERSION: "1.37.3" };
  expect(check(three, upgrade)).toEqual(checked);
  expect(check(three, upgrade)).toEqual(checked);
  expect(machine.list(snapshots)).toHaveLength(1);
});
