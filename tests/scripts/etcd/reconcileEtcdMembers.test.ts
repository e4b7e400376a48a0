import { removedFrom } from "../../support/checkedMembers";
import { addressOf } from "../../support/etcdHost";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let etcd: FakeEtcd;
const names = ["etcd1", "etcd2", "etcd3"];

beforeEach(() => {
  machine = new Sandbox();
  etcd = new FakeEtcd(machine);
  etcd.setRecord("cluster", "c1");
  for (const name of names) etcd.add(name, addressOf(name));
  record(names);
  etcd.setLeader("etcd1");
});
afterEach(() => machine.remove());

const record = (recorded: readonly string[]): void =>
  etcd.setRecord("members", recorded.map((name) => `${name} ${addressOf(name)} key/1`).join("\n"));
const reconcile = (
  wanted: readonly string[],
  more = "",
  REMOVED = removedFrom(etcd.record("members"), wanted.join("\n") + `\n${more}`),
): Outcome =>
  machine.step("reconcile-etcd-members", {
    HOST_NAME: "etcd1",
    CLUSTER_ID: "c1",
    REMOVED,
    MEMBERS: wanted.map((name) => `${name} ${addressOf(name)} id-${name} normal\n`).join("") + more,
  });
/** The outcome for members that are all healthy. */
const verified = (wanted: readonly string[]): Outcome => ({
  code: 0,
  stdout: wanted.map((name) => `id-${name}\n`).join(""),
  stderr: "",
});

it("verifies the members of the stack file, and prints their ids", () => {
  expect(reconcile(names)).toEqual(verified(names));
  expect(etcd.changes()).toEqual([]);
});

it("removes no member that the state does not know", () => {
  const { code, stderr } = reconcile(["etcd1", "etcd2"], "", "");
  expect([code, etcd.changes()]).toEqual([1, []]);
  expect(stderr).toContain(`so the state is an old copy: etcd3 (${addressOf("etcd3")})`);
});

describe("a member that does not serve", () => {
  it("is reported behind its id if its host is down and a majority is healthy", () => {
    etcd.stop(addressOf("etcd2"));
    expect(reconcile(names)).toEqual({
      ...verified(names),
      stdout: "id-etcd1\nid-etcd2 etcd2\nid-etcd3\n",
    });
  });

  it("fails the step if its host is up", () => {
    etcd.end(addressOf("etcd2"));
    expect(reconcile(names).stderr).toContain("not every etcd member is healthy: etcd2\n");
  });

  it("is accepted in maintenance", () => {
    etcd.end(addressOf("etcd3"));
    const { code, stdout } = reconcile(
      ["etcd1", "etcd2"],
      `etcd3 ${addressOf("etcd3")} id-etcd3 maintenance\n`,
    );
    expect([code, stdout]).toEqual([0, "id-etcd1\nid-etcd2\nid-etcd3 etcd3 maintenance\n"]);
  });

  it("may be missing in maintenance: etcd was restored without it", () => {
    etcd.remove("etcd3");
    const inMaintenance = `etcd3 ${addressOf("etcd3")} id-etcd3 maintenance\n`;
    expect(reconcile(["etcd1", "etcd2"], inMaintenance).code).toBe(0);
  });

  it("is ignored in maintenance if it has never joined, even if it left a learner", () => {
    etcd.add("etcd4", addressOf("etcd4"), { learner: true });
    expect(reconcile(names, `etcd4 ${addressOf("etcd4")} - maintenance\n`)).toEqual(
      verified(names),
    );
    expect(etcd.changes()).toEqual([]);
  });
});

it("keeps a member that has got the address of a removed one", () => {
  etcd.setRecord("members", `${etcd.record("members") ?? ""}\nold ${addressOf("etcd3")} old/1`);
  expect(reconcile(names)).toEqual(verified(names));
  expect(etcd.voters()).toEqual(names);
  expect(etcd.record("members")).not.toContain("old");
});

describe("removed members", () => {
  beforeEach(() => {
    for (const name of ["etcd4", "etcd5"]) etcd.add(name, addressOf(name));
    record([...names, "etcd4", "etcd5"]);
  });

  it("leave etcd one after the other, and then the record", () => {
    expect(reconcile(names)).toEqual(verified(names));
    expect(etcd.voters()).toEqual(names);
    expect(etcd.record("members")).not.toMatch(/etcd[45]/);
    expect(etcd.changes().filter((change) => change.startsWith("member remove"))).toEqual([
      "member remove id-etcd4",
      "member remove id-etcd5",
    ]);
  });

  it("hand over the leadership first", () => {
    etcd.setLeader("etcd5");
    expect(reconcile(names)).toEqual(verified(names));
    const changes = etcd.changes();
    expect(changes.indexOf("move-leader id-etcd1")).toBeGreaterThanOrEqual(0);
    expect(changes.indexOf("move-leader id-etcd1")).toBeLessThan(
      changes.indexOf("member remove id-etcd5"),
    );
  });

  it("may be down", () => {
    etcd.stop(addressOf("etcd4"));
    expect(reconcile(names)).toEqual(verified(names));
  });

  it("only leave the record if etcd no longer has them, after an interruption", () => {
    machine.run(["sed", "-i", "/^id-etcd[45]/d", "/etcd/members"], "");
    expect(reconcile(names)).toEqual(verified(names));
    expect(etcd.record("members")).not.toMatch(/etcd[45]/);
  });

  it("stay while another member is not healthy", () => {
    machine.write(`/etcd/sick/${addressOf("etcd2")}`, "");
    const { code, stderr } = reconcile(names);
    expect(code).toBe(1);
    expect(stderr).toContain(
      "etcd1: reconcile-etcd-members: not every etcd member is healthy: etcd2\n  fix: ",
    );
    expect(etcd.changes()).toEqual([]);
  });
});

describe("the step fails if", () => {
  const expectMembersReported = ({ code, stdout, stderr }: Outcome, line: string): void => {
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toContain(
      "etcd1: reconcile-etcd-members: etcd's members are not those of the stack file",
    );
    expect(stderr).toContain(line);
  };

  it("there is a member that the stack did not add, which stays", () => {
    etcd.add("mine", addressOf("etcd7"));
    expectMembersReported(
      reconcile(names),
      "    found:  id-mine started mine https://192.168.1.37:2380 https://192.168.1.37:2379 false\n",
    );
    expect(etcd.changes()).toEqual([]);
  });

  it("a member has another id than its join printed", () => {
    machine.run(["sed", "-i", "s/^id-etcd3/id-other/", "/etcd/members"], "");
    expectMembersReported(reconcile(names), "    wanted: id-etcd3 started etcd3");
  });

  it("a member is only a learner", () => {
    etcd.add("etcd4", addressOf("etcd4"), { learner: true });
    expectMembersReported(
      reconcile(names),
      "    found:  id-etcd4 unstarted - https://192.168.1.34:2380 - true\n",
    );
  });

  it("etcd is out of space: it reports the alarms at once, and the runbook", () => {
    // 255 is ff in the members' list.
    machine.run(["sed", "-i", "s/^id-etcd2/ff/", "/etcd/members"], "");
    machine.write("/etcd/alarms", "memberID:255  alarm:NOSPACE\nmemberID:7  alarm:NOSPACE\n");
    for (const name of names) machine.write(`/etcd/sick/${addressOf(name)}`, "");
    const { code, stdout, stderr } = reconcile(names);
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(
      /^etcd1: reconcile-etcd-members: etcd refuses all writes: alarm NOSPACE on etcd2, NOSPACE on the member 7\n {2}fix: .*"No space left" in kubeadm-ha\/docs\/operate\/etcd\.md .*etcd defragment/,
    );
    expect(machine.calls("etcdctl").some((call) => call.endsWith("endpoint health"))).toBe(false);
  });

  it("etcd raises another alarm", () => {
    machine.write("/etcd/alarms", "memberID:7  alarm:CORRUPT\n");
    expect(reconcile(names).stderr).toContain("etcd raises an alarm: CORRUPT on the member 7\n");
  });

  it("the etcd belongs to another cluster", () => {
    etcd.setRecord("cluster", "c9");
    const { code, stderr } = reconcile(names);
    expect([code, etcd.changes()]).toEqual([1, []]);
    expect(stderr).toContain("belongs to another cluster (id c9); nothing was changed");
  });
});
