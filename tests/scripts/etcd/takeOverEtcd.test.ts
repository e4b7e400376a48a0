import { addressOf, memberParameters } from "../../support/etcdHost";
import { joined, names } from "../../support/joiningEtcd";
import { succeeded } from "../../support/sandbox";
import { UsersEtcd, type Installation } from "../../support/usersEtcd";

const state = "/var/lib/kubeadm-ha";
const usual = { unit: "etcd.service", data: "/var/lib/etcd" };
const unusual = { unit: "store.service", data: "/data/my etcd" };

let host: UsersEtcd;
const install = (installation: Installation): void => void (host = new UsersEtcd(installation));
afterEach(() => host.remove());

function expectOurs(): void {
  const { ETCD_UNIT } = memberParameters("etcd2", names);
  expect(host.read("/etc/systemd/system/etcd.service")).toBe(ETCD_UNIT);
  expect(host.has("/etc/systemd/system/etcd.service.d")).toBe(false);
  expect(host.read("/etc/etcd/pki/server.key")).toBe("our server.key\n");
  expect(host.read("/var/lib/etcd/member/id")).toBe("id-etcd2\n");
  expect(host.read(`${state}/etcd-member`)).toBe("c1 id-etcd2\n");
  const { "/etc/etcd/pki/ca.key": key, ...replaced } = host.originals;
  expect(host.files(`${state}/before-adoption/etcd/files`)).toEqual(replaced);
  expect(host.read("/etc/etcd/pki/ca.key")).toBe(key);
  expect(
    [`${state}/former-etcd`, "/etcd/user-runs", "/etcd/harm"].filter((one) => host.has(one)),
  ).toEqual([]);
  expect(host.etcd.changes().filter((one) => one.startsWith("member"))).toEqual([]);
}

function expectUsers(): void {
  expect(host.files()).toEqual(host.originals);
  expect(host.read(`${host.installation.data}/member/id`)).toBe("id-etcd2\n");
  expect(
    ["/etcd/user-runs", "/etcd/harm", "/etc/etcd/etcd.env"].filter((one) => host.has(one)),
  ).toEqual(["/etcd/user-runs"]);
}

describe("take-over-etcd", () => {
  beforeEach(() => {
    install(usual);
    host.delete("/etcd/keys/kubeadm-ha/cluster");
    host.write(`${state}/backup.env`, "SNAPSHOTS_KEPT=3\nSNAPSHOTS_MIB=100\n");
  });

  it("takes a snapshot, writes the record once, and leaves the service alone", () => {
    expect([host.takeOver(), host.takeOver()]).toEqual([succeeded, succeeded]);
    const writes = host
      .calls("etcdctl")
      .flatMap((call) => /snapshot save|put \S+/.exec(call) ?? []);
    expect(writes).toEqual(["snapshot save", "put kubeadm-ha/members", "put kubeadm-ha/cluster"]);
    expect(host.etcd.record("cluster")).toBe("c1");
    expect(host.read(`${state}/before-adoption/etcd.db`)).toContain("revision 7");
    expect(host.etcd.service()).toEqual([]);
    expectUsers();
  });

  it("starts no etcd if none answers", () => {
    for (const name of names) host.etcd.stop(addressOf(name));
    host.expectRefused(host.takeOver(), "no etcd member answers; nothing was started");
    expect(host.etcd.service()).toEqual([]);
  });

  it("refuses the etcd of another stack", () => {
    host.etcd.setRecord("cluster", "c2");
    host.expectRefused(host.takeOver(), "belongs to another cluster (id c2)");
  });

  it("refuses a member that the stack file lacks", () => {
    host.expectRefused(host.takeOver(["etcd1", "etcd2"]), "file: https://192.168.1.33:2380;");
  });

  it("is the only way: an initialization refuses the host, even if no member runs", () => {
    for (const name of names) host.etcd.stop(addressOf(name));
    const outcome = host.step("init-etcd", memberParameters("etcd2", names));
    host.expectRefused(outcome, "has not been taken over yet");
    expectUsers();
  });
});

describe.each([usual, unusual])("join-etcd with $unit and data in $data", (installation) => {
  beforeEach(() => install(installation));

  it("takes the member over, and does not restart it again", () => {
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expectOurs();
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.etcd.service().filter((one) => one.startsWith("restart"))).toHaveLength(1);
    host.reboot();
    expectOurs();
  });

  it("returns to the user's service if ours does not work, and tries again in the next run", () => {
    host.run(["chmod", "0700", "/etc/etcd/pki"], "");
    host.write("/etcd/broken", "Written by kubeadm-ha");
    host.expectRefused(host.join("etcd2"), `this member runs as your ${installation.unit} again`);
    expectUsers();
    expect([host.mode("/etc/etcd/pki"), host.mode("/etc/etcd/pki/ca.key")]).toEqual(["700", "644"]);
    host.delete("/etcd/broken");
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expectOurs();
    // Only the mode of its directory had protected the file.
    expect(host.mode("/etc/etcd/pki/ca.key")).toBe("600");
  });
});

describe("join-etcd", () => {
  beforeEach(() => install(unusual));

  it("does not stop a member that the majority needs", () => {
    host.etcd.stop(addressOf("etcd3"));
    host.expectRefused(host.join("etcd2"), "while etcd2 restarts only 1 would be healthy");
    expect(host.etcd.service().filter((one) => one.startsWith("stop"))).toEqual([]);
    expectUsers();
  });

  it("lets another member lead first", () => {
    host.etcd.setLeader("etcd2");
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.etcd.changes()).toEqual(["move-leader id-etcd1"]);
  });

  it("keeps the data of a member that etcd has removed", () => {
    host.etcd.remove("etcd2");
    host.expectRefused(host.join("etcd2"), "does not serve; nothing was changed");
    expectUsers();
  });

  it.each([
    ["another file system", "/etcd/own-disk"],
    ["other data in the way", "/var/lib/etcd/member/other"],
  ])("returns to the user's service with %s", (_, file) => {
    host.write(file, "");
    host.expectRefused(host.join("etcd2"), "cannot be renamed to /var/lib/etcd/member");
    expectUsers();
    expect(host.has(file)).toBe(true);
  });

  // Each of these moments is the rename of a file that a boot reads, and which one to that path it is.
  it.each([
    ["there", "/etc/systemd/system/store.service", 1],
    ["there", "/var/lib/etcd/member", 1],
    ["there", "/etc/etcd/pki/server.key", 1],
    ["there", "/etc/systemd/system/etcd.service", 2],
    ["there", `${state}/etcd-member`, 1],
    ["back", "/data/my etcd/member", 1],
    ["back", "/usr/local/bin/etcd", 2],
    ["back", "/etc/systemd/system/store.service", 3],
  ])("finishes after a power cut on the way %s, at %s", (way, path, count) => {
    if (way === "back") host.write("/etcd/broken", "Written by kubeadm-ha");
    host.stub(
      "mv",
      `/usr/bin/mv "$@" || exit
      [[ \${*: -1} == '${path}' ]] || exit 0
      echo >>/etcd/moves
      (($(wc -l </etcd/moves) != ${count})) || kill -KILL $(</run/kubeadm-ha/lock) $PPID`,
    );
    expect(host.join("etcd2").code).toBeGreaterThan(1);
    if (way === "back") host.delete("/etcd/broken");
    host.reboot();
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expectOurs();
  });
});
