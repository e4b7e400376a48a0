import { chmodSync } from "node:fs";

import { addressOf } from "../../support/etcdHost";
import { joined, JoiningEtcd, names } from "../../support/joiningEtcd";

let host: JoiningEtcd;
beforeEach(() => (host = new JoiningEtcd()));
afterEach(() => host.remove());

describe("a host that was a member before", () => {
  it("and was reinstalled replaces its old member if the others are a majority", () => {
    host.running(...names);
    host.etcd.stop(addressOf("etcd2"));
    expect(host.join("etcd2")).toEqual(joined("new1"));
    expect(host.etcd.changes()[0]).toBe("member remove id-etcd2");
    expect(host.etcd.voters()).toEqual(names);
  });

  it("and lost its data, except empty folders, replaces its old member", () => {
    host.running(...names);
    host.etcd.stop(addressOf("etcd2"));
    host.etcd.holds("etcd2", "c1");
    host.delete("/var/lib/etcd/member/wal");
    host.run(["mkdir", "-p", "/var/lib/etcd/member/wal"], "");
    expect(host.join("etcd2")).toEqual(joined("new1"));
    expect(host.etcd.voters()).toEqual(names);
  });

  it("keeps its old member if the others are no majority without it", () => {
    host.running("etcd1", "etcd2", "etcd3");
    host.etcd.stop(addressOf("etcd3"));
    // The host's own member still answers, and so there is a quorum.
    host.expectRefused(
      host.join("etcd2"),
      "etcd has 3 voting members and needs 2; without etcd2 only 1 would be healthy\n",
    );
    expect(host.etcd.voters()).toEqual(names);
  });

  it("and whose join was interrupted replaces its learner and the learner's data", () => {
    host.running("etcd1");
    host.etcd.add("etcd2", addressOf("etcd2"), { learner: true });
    host.etcd.holds("etcd2", "c1");
    expect(host.join("etcd2")).toEqual(joined("new1"));
    expect(host.etcd.changes()[0]).toBe("member remove id-etcd2");
    expect(host.read("/var/lib/etcd/member/id")).toBe("new1\n");
  });

  it("and whose learner runs waits for its promotion", () => {
    host.running("etcd1");
    host.write("/etcd/behind", "1000\n");
    const { code, stderr } = host.join("etcd2");
    expect(code).toBe(1);
    expect(stderr).toContain("the learner is not promoted: Error: etcdserver: can only promote");
    host.write("/etcd/behind", "2\n");
    host.forget();
    expect(host.join("etcd2")).toEqual(joined("new1"));
    expect(host.etcd.notes().at(-1)).toBe("promoted");
    expect(host.etcd.changes().filter((change) => !change.includes("promote"))).toEqual([]);
  });

  it("and whose join was interrupted after the promotion is a member", () => {
    host.running("etcd1", "etcd2");
    host.etcd.holds("etcd2", "c1");
    host.write("/run/kubeadm-ha/etcd-start.env", "ETCD_INITIAL_CLUSTER_STATE=existing\n");
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.etcd.changes()).toEqual([]);
    expect(host.has("/run/kubeadm-ha/etcd-start.env")).toBe(false);
    expect(host.has("/etcd/enabled")).toBe(true);
  });

  it("and was removed from etcd, as by a restore, joins again and keeps its old data", () => {
    host.running("etcd1", "etcd3");
    host.etcd.holds("etcd2", "c1");
    expect(host.join("etcd2")).toEqual(joined("new1"));
    expect(host.etcd.voters()).toEqual(names);
    const aside = "/var/lib/kubeadm-ha/replaced-etcd-data";
    const kept = host.list(aside).map((name) => host.read(`${aside}/${name}/id`));
    expect(kept).toEqual(["id-etcd2\n"]);
  });
});

describe("a member", () => {
  beforeEach(() => {
    host.running(...names);
    host.etcd.holds("etcd2", "c1");
    host.join("etcd2");
    // Its start is later than every file that a test writes, however slow the test is. `old` makes it earlier.
    host.write("/etcd/started", `${Math.floor(Date.now() / 1000) + 3600}\n`);
    host.forget();
  });
  const old = (): void => host.write("/etcd/started", "1000000000\n");

  it("serves renewed certificates without a restart", () => {
    host.write("/var/lib/kubeadm-ha/pki/etcd/server.crt", "renewed\n");
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.read("/etc/etcd/pki/server.crt")).toBe("renewed\n");
    expect(host.etcd.service()).toEqual(["enable etcd"]);
  });

  it("without changes keeps its files, and corrects their permissions", () => {
    const pki = ["ca", "server", "peer", "client"].map((name) => `/etc/etcd/pki/${name}.crt`);
    const keys = ["server", "peer", "client"].map((name) => `/etc/etcd/pki/${name}.key`);
    const settings = ["/etc/etcd/etcd.env", "/etc/systemd/system/etcd.service"];
    const files = [...pki, ...keys, ...settings];
    const inodes = (): number[] => files.map((file) => host.inode(file));
    const before = inodes();
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(inodes()).toEqual(before);
    chmodSync(`${host.root}/etc/etcd/pki/server.key`, 0o644);
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.mode("/etc/etcd/pki/server.key")).toBe("600");
  });

  it("that still serves an old certificate is reported", () => {
    host.write("/etcd/served", "old\n");
    host.write("/var/lib/kubeadm-ha/pki/etcd/server.crt", "renewed\n");
    const { code, stderr } = host.join("etcd2");
    expect(code).toBe(1);
    expect(stderr).toContain("etcd2: join-etcd: etcd still serves an old certificate\n");
  });

  it("is restarted for another release if the others are healthy", () => {
    old();
    for (const version of ["3.7.3", "3.7.4"]) host.write(`/opt/etcd/v${version}/etcd`, "");
    expect(host.join("etcd2", { version: "3.7.4" })).toEqual(joined("id-etcd2"));
    expect(host.list("/opt/etcd")).toEqual(["v3.7.4"]);
    expect(host.etcd.service()).toEqual([
      "daemon-reload",
      "restart --no-block etcd",
      "enable etcd",
    ]);
    expect(host.run(["readlink", "/usr/local/bin/etcd"], "").stdout).toBe(
      "/opt/etcd/v3.7.4/etcd\n",
    );
  });

  it("is waited for while it loads its data", () => {
    old();
    host.write("/etcd/loading", "20\n");
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
  });

  it("that ends at each start is not waited for as long", () => {
    old();
    host.write("/etcd/broken", "");
    const { code, stderr } = host.join("etcd2");
    expect(code).toBe(1);
    expect(stderr).toContain(
      "etcd works neither with the new settings nor with the previous ones:",
    );
    const asked = host.calls("systemctl").filter((call) => call.includes("is-active"));
    expect(asked.length).toBeLessThan(12);
  });

  it("that does not work with new settings gets its former ones back", () => {
    const unit = host.read("/etc/systemd/system/etcd.service");
    host.write("/etcd/broken", "v3.7.4");
    const { code, stderr } = host.join("etcd2", { version: "3.7.4" });
    expect(code).toBe(1);
    expect(stderr).toContain("etcd2: join-etcd: etcd does not work with the new settings:");
    expect(host.read("/etc/systemd/system/etcd.service")).toBe(unit);
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
  });

  it("keeps its settings while it cannot restart", () => {
    host.etcd.stop(addressOf("etcd3"));
    const unit = host.read("/etc/systemd/system/etcd.service");
    const { stderr } = host.join("etcd2", { version: "3.7.4" });
    expect(stderr).toContain("while etcd2 restarts only 1 would be healthy");
    expect(host.read("/etc/systemd/system/etcd.service")).toBe(unit);
  });

  it("hands over the leadership before it restarts", () => {
    old();
    host.etcd.setLeader("etcd2");
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.etcd.changes()).toEqual(["move-leader id-etcd1"]);
    expect(host.etcd.service()).toContain("restart --no-block etcd");
  });

  it("that an interrupted run has not restarted is restarted by the next", () => {
    old();
    expect(host.join("etcd2")).toEqual(joined("id-etcd2"));
    expect(host.etcd.service()).toEqual(["restart --no-block etcd", "enable etcd"]);
  });

  it("is not restarted if the others are no majority without it", () => {
    old();
    host.etcd.stop(addressOf("etcd3"));
    host.expectRefused(
      host.join("etcd2"),
      "etcd2: join-etcd: etcd has 3 voting members and needs 2; while etcd2 restarts only 1 would be healthy\n",
    );
    expect(host.etcd.service()).toEqual([]);
  });
});

it.each([[["etcd1"]], [["etcd1", "etcd2"]]])(
  "a member of %j is restarted, although there is no majority without it",
  (members) => {
    host.running(...members);
    host.etcd.holds("etcd1", "c1");
    host.write("/etcd/started", "1000000000\n");
    expect(host.join("etcd1")).toEqual(joined("id-etcd1"));
    expect(host.etcd.service()).toContain("restart --no-block etcd");
  },
);
