import { scriptsPath } from "../../../components/programs/bundle";
import type { StepParameters } from "../../../components/steps/steps";
import { addressOf, memberLines, memberParameters } from "../../support/etcdHost";
import { FakeEtcdHost } from "../../support/fakeEtcdHost";
import { controlPlane, JoiningNode } from "../../support/joiningNode";
import { proposedRestore } from "../../support/restoreSource";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const names = ["etcd1", "etcd2", "etcd3"];
const snapshots = "/var/lib/kubeadm-ha/snapshots";
const aside = "/var/lib/kubeadm-ha/replaced-etcd-data";
const database = "/var/lib/etcd/member/snap/db";

/** The stub of etcdutl takes this one page for a member's database. */
const databaseAt = (revision: number | "damaged"): string => `revision ${revision}\n`.padEnd(4096);

describe("an external etcd", () => {
  let machine: Sandbox;
  let etcd: FakeEtcdHost;
  beforeEach(() => {
    machine = new Sandbox();
    etcd = new FakeEtcdHost(machine);
    etcd.setRecord("cluster", "c1");
    etcd.setRecord("members", "etcd1 192.168.1.31 old/1");
    for (const name of names) etcd.add(name, addressOf(name));
    etcd.holds("etcd1", "c1");
  });
  afterEach(() => machine.remove());

  const fetch = (more: Partial<StepParameters["fetch-snapshot"]> = {}): Outcome =>
    machine.step("fetch-snapshot", {
      HOST_NAME: "etcd1",
      MEMBERS: memberLines(names),
      FROM: "latest",
      RESTORE: "r1",
      EVEN_IF_HEALTHY: "no",
      ...more,
    });
  const restore = (more: Partial<StepParameters["restore-etcd"]> = {}): Outcome =>
    machine.step("restore-etcd", {
      ...memberParameters("etcd1", names),
      MEMBERS: names.map((name) => `${name} ${addressOf(name)} new/1\n`).join(""),
      FROM: "latest",
      RESTORE: "r1",
      ...more,
    });
  /** Creates a snapshot with this revision. */
  const snapshot = (revision: number): void => {
    machine.write("/etcd/revision", `${revision}\n`);
    machine.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=99\n");
    const created = machine.step("backup", { HOST_NAME: "etcd1", ADDRESS: addressOf("etcd1") });
    expect(created.code).toBe(0);
  };
  const stopParameters = { HOST_NAME: "etcd2", RESTORE: "r1", MEMBERS: memberLines(names) };
  const loseMajority = (): void => ["etcd2", "etcd3"].forEach((name) => etcd.stop(addressOf(name)));

  const revision = (): number => Number(machine.read("/var/lib/etcd/member/revision"));
  /** Restores a snapshot while the host's clock shows this many microseconds. @returns etcd's new revision. */
  const restoreAt = (clock: number, RESTORE: string, FROM = "latest"): number => {
    machine.stub("date", `[[ $1 != +%s.%N ]] || exec echo ${clock}000\nexec /usr/bin/date "$@"`);
    expect(fetch({ RESTORE, FROM, EVEN_IF_HEALTHY: "yes" })).toEqual(succeeded);
    expect(restore({ RESTORE, FROM })).toMatchObject({ code: 0, stderr: "" });
    return revision();
  };

  it("continues at a revision that grows with the clock, and never gets ahead of it", () => {
    snapshot(2_000_005_509);
    expect(restoreAt(1.8e15, "r1")).toBe(1.8e15);
    expect(restoreAt(1.8e15 + 6e7, "r2")).toBe(1.8e15 + 6e7);
  });

  it("continues above its members and its earlier restores if the clock is behind", () => {
    snapshot(7);
    machine.write("/etcd/revision", `${1.9e15 + 1}\n`);
    machine.write(database, databaseAt(7));
    expect(restoreAt(1.8e15, "r1")).toBe(1.9e15 + 1 + 1e9);
    machine.write("/etcd/revision", "7\n");
    expect(restoreAt(1.8e15, "r2")).toBe(1.9e15 + 1 + 2e9);
  });

  it("continues above the snapshots that it knows if the clock is behind", () => {
    snapshot(7);
    const [older] = machine.list(snapshots);
    machine.write(`${snapshots}/20260101T000000Z-etcd1-r1900000000000000.db`, "");
    expect(restoreAt(1.8e15, "r1", older)).toBe(1.9e15 + 1e9);
  });

  it("of an adopted cluster gets its record again from a snapshot of before the takeover", () => {
    snapshot(7);
    etcd.setRecord("cluster", "");
    expect(fetch({ EVEN_IF_HEALTHY: "yes" })).toEqual(succeeded);
    expect(restore({ ADOPTED: "yes" })).toMatchObject({ code: 0, stderr: "" });
    expect(etcd.record("cluster")).toBe("c1");
  });

  it("is not said to be restored from another snapshot for the same reason", () => {
    snapshot(7);
    restoreAt(1.8e15, "r1");
    expect(fetch()).toEqual(succeeded);
    const { code, stderr } = fetch({ FROM: "/root/older.db" });
    expect(code).toBe(1);
    expect(stderr).toContain("was already restored for this restore.reason, from latest");
    expect(stderr).toContain("fix: to restore from /root/older.db, write another restore.reason");
  });

  it("is not restored again for the reason of the restore before the last", () => {
    snapshot(7);
    restoreAt(1.8e15, "r1");
    restoreAt(1.8e15 + 6e7, "r2");
    const { code, stderr } = fetch({ RESTORE: "r1", EVEN_IF_HEALTHY: "yes" });
    expect(code).toBe(1);
    expect(stderr).toContain("an earlier restore had this restore.reason; nothing was changed");
  });

  it("is not stopped without an etcdutl, whose absence is no damage of the snapshot", () => {
    snapshot(7);
    machine.write("/etcd/old", "");
    const { stderr } = fetch({ EVEN_IF_HEALTHY: "yes" });
    expect(stderr).toContain("this host has no etcdutl that can restore Kubernetes");
    const rehearsal = machine.step("rehearse-restore", { HOST_NAME: "etcd1", FROM: "latest" });
    expect(rehearsal.stderr).toContain("fix: copy etcdutl from the release archive");
  });

  it("that works is not restored, unless the stack file insists", () => {
    snapshot(7);
    const { code, stderr } = fetch();
    expect(code).toBe(1);
    expect(stderr).toContain("etcd works: it has quorum; nothing was changed");
    expect(fetch({ EVEN_IF_HEALTHY: "yes" }).code).toBe(0);
  });

  describe("whose newest snapshot is on another host", () => {
    let newest: string;
    const fetchLatest = (): Outcome =>
      fetch({
        EVEN_IF_HEALTHY: "yes",
        INSPECTED: `etcd2 member intact 9\netcd3 member intact 9\netcd3 ${newest} intact 8`,
      });
    beforeEach(() => {
      snapshot(7);
      snapshot(8);
      newest = machine.list(snapshots).at(-1) ?? "";
      machine.write(database, databaseAt(9));
    });

    it("hears of it, although the member there is newer", () => {
      const parameters = { HOST_NAME: "etcd1", ADDRESS: addressOf("etcd1") };
      const { stdout } = machine.step("inspect-etcd-data", { ...parameters, WITH_SNAPSHOT: "yes" });
      expect(stdout).toBe(`etcd1 member intact 9\netcd1 ${newest} intact 8\n`);
    });

    it("is restored from the copy that the run has brought", () => {
      machine.run(["mv", `${snapshots}/${newest}`, `${snapshots}/new.${newest}`], "");
      expect(fetchLatest()).toEqual(succeeded);
      expect(restore()).toMatchObject({ code: 0, stderr: "" });
      expect(machine.read(database)).toContain("revision 8");
    });

    it("is not restored from an older one if the copy was cut off", () => {
      machine.run(["mv", `${snapshots}/${newest}`, `${snapshots}/new.${newest}`], "");
      machine.run(["truncate", "-s", "-1", `${snapshots}/new.${newest}`], "");
      const { code, stderr } = fetchLatest();
      expect(code).toBe(1);
      expect(stderr).toContain(`etcd3 has the snapshot ${newest}, which is newer than `);
      expect(stderr).toContain("or set restore.host: etcd3");
      expect(machine.list(snapshots)).toHaveLength(1);
    });
  });

  it("is restored only from a snapshot that is there and undamaged", () => {
    loseMajority();
    expect(fetch().stderr).toContain(
      "there is no snapshot of etcd on this host; nothing was changed",
    );
    machine.write(
      `${snapshots}/20260101T000000Z-etcd1-r1.db`,
      "no snapshot, but as long as its checksum",
    );
    expect(fetch().stderr).toContain("is damaged; nothing was changed");
    expect(fetch({ FROM: "/root/no.db" }).stderr).toContain("there is no file /root/no.db");
    expect(etcd.service()).toEqual([]);
  });

  it("is not stopped if the restored data would fill its disk, which may be another one than that of the snapshot", () => {
    snapshot(7);
    machine.stub(
      "df",
      "echo Avail; if [[ $* == */var/lib/etcd ]]; then echo 200; else echo 2000; fi",
    );
    const { code, stderr } = fetch({ EVEN_IF_HEALTHY: "yes" });
    expect(code).toBe(1);
    expect(stderr).toContain(
      "the restore needs 256 MiB in /var/lib/etcd, and only 200 MiB are free there; nothing was changed",
    );
  });

  it("is restored from a snapshot of this host on another disk", () => {
    snapshot(7);
    loseMajority();
    machine.stub("ln", "exit 1");
    expect(fetch()).toEqual(succeeded);
    const [name = ""] = machine.list(snapshots);
    expect(machine.read("/var/lib/kubeadm-ha/restore.db")).toBe(
      machine.read(`${snapshots}/${name}`),
    );
  });

  it("is restored from the backup repository if the host does not have the snapshot", () => {
    snapshot(7);
    const [name = ""] = machine.list(snapshots);
    machine.run(["mv", `${snapshots}/${name}`, "/root/copy.db"], "");
    machine.write(
      "/var/lib/kubeadm-ha/backup.env",
      "RESTIC_REPOSITORY=s3:https://s3.example.com/b\n",
    );
    machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=etcd1\nrole=etcd\n");
    machine.stub(
      "restic",
      `case $* in
        *snapshots*) echo '[{"paths":["/${name}"],"id":"a1","tags":["etcd","bytes-9","cluster-c1"]}]' ;;
        *dump*) cat /root/copy.db ;;
      esac`,
    );
    loseMajority();
    expect(fetch()).toEqual(succeeded);
    expect(machine.read("/var/lib/kubeadm-ha/restore.db")).toBe(machine.read("/root/copy.db"));
    expect(fetch({ FROM: "no.db" }).stderr).toContain(
      "there is no snapshot no.db on this host, and none of this cluster in the repository; nothing was changed",
    );
  });

  it("can be restored from another snapshot after a failure, which leaves the first one as it is", () => {
    snapshot(7);
    snapshot(8);
    const [first = "", second = ""] = machine.list(snapshots).map((name) => `${snapshots}/${name}`);
    machine.run(["mv", second, "/root/other.db"], "");
    loseMajority();
    expect(fetch().code).toBe(0);
    // The same snapshot is restored again.
    expect(fetch()).toEqual(succeeded);
    const before = machine.read(first);
    // A damaged snapshot does not replace the first one, which the stack file may name again.
    machine.write("/root/damaged.db", "no snapshot, but as long as its checksum");
    expect(fetch({ FROM: "/root/damaged.db" }).code).toBe(1);
    expect(machine.read("/var/lib/kubeadm-ha/restore.db")).toBe(before);
    expect(fetch({ FROM: "/root/other.db" }).code).toBe(0);
    expect(machine.read(first)).toBe(before);
  });

  it("is restored by the next run if the disk was full: nothing is lost, and nothing is left", () => {
    snapshot(7);
    loseMajority();
    fetch();
    machine.write("/etcd/full", "");
    const { code, stderr } = restore();
    expect(code).toBe(1);
    expect(stderr).toMatch(/the snapshot cannot be restored:\n.*no space left on device/);
    expect(stderr).toContain("fix: make room there, then try again");
    machine.delete("/etcd/full");
    expect(restore().code).toBe(0);
    expect(machine.read("/var/lib/etcd/member/snap/db")).toContain("revision 7");
    expect(machine.list("/var/lib/etcd")).toEqual(["member"]);
    const [kept = "", ...more] = machine.list(aside);
    expect([machine.read(`${aside}/${kept}/id`), more]).toEqual(["id-etcd1\n", []]);
  });

  it("whose snapshot was full is restored once: the user makes room, and the next run continues", () => {
    snapshot(7);
    loseMajority();
    fetch();
    machine.write("/etcd/leaderless", "9\n");
    expect(restore().code).toBe(1);
    machine.write("/var/lib/etcd/member/smaller", "");
    machine.delete("/etcd/leaderless");
    expect(restore().code).toBe(0);
    expect(machine.has("/var/lib/etcd/member/smaller")).toBe(true);
  });

  it("is not stopped on a machine that was replaced after the restore", () => {
    machine.write("/etc/systemd/system/etcd.service", "");
    etcd.setRecord("restored", "r1");
    expect(machine.step("stop-etcd", stopParameters)).toEqual(succeeded);
    expect(etcd.service()).toEqual([]);
    expect(machine.has("/var/lib/etcd/member")).toBe(true);
  });

  it("is not stopped if its old data do not fit on another disk", () => {
    machine.write("/etc/systemd/system/etcd.service", "");
    machine.stub(
      "stat",
      '[[ $* != *"%d "* ]] || { echo "$RANDOM"; exit; }; exec /usr/bin/stat "$@"',
    );
    machine.stub("df", "printf 'Avail\\n200\\n'");
    const { stderr } = machine.step("stop-etcd", stopParameters);
    expect(stderr).toContain("in /var/lib/kubeadm-ha, and only 200 MiB are free there; ");
    expect(etcd.service()).toEqual([]);
  });

  it("becomes a cluster of one with the snapshot's data; the old data are kept", () => {
    snapshot(7);
    loseMajority();
    expect(fetch()).toEqual(succeeded);
    expect(restore()).toMatchObject({ code: 0, stderr: "" });
    expect(etcd.voters()).toEqual(["etcd1"]);
    expect(machine.read("/var/lib/etcd/member/snap/db")).toContain("revision 7");
    const [kept = ""] = machine.list(aside);
    expect(machine.read(`${aside}/${kept}/id`)).toBe("id-etcd1\n");
    expect(etcd.record("members")).toContain("etcd1 192.168.1.31 new/1");
    // A second run, or another host's, restores nothing.
    machine.forget();
    expect(restore().code).toBe(0);
    machine.delete("/var/lib/kubeadm-ha/restored");
    expect(restore().code).toBe(0);
    expect(etcd.service()).toEqual([]);
  });

  it("can be restored from the data of its last member", () => {
    machine.write(database, databaseAt(9));
    loseMajority();
    expect(fetch({ FROM: "member" }).code).toBe(0);
    expect(restore({ FROM: "member" })).toMatchObject({ code: 0, stderr: "" });
    expect(machine.read(database)).toBe(databaseAt(9));
    expect(revision()).toBeGreaterThan(1.7e15);
  });

  describe("without quorum", () => {
    const member = { FROM: "member" };
    const inspect = (): Outcome =>
      machine.step("inspect-etcd-data", { HOST_NAME: "etcd1", ADDRESS: addressOf("etcd1") });
    const putAside = (): void => {
      const stopped = machine.step("stop-etcd", { ...stopParameters, RESTORE: "r0" });
      expect(stopped).toEqual(succeeded);
    };
    beforeEach(() => {
      snapshot(7);
      machine.write(database, databaseAt(9));
      loseMajority();
    });

    it("is not restored from a member if another is newer, unless its database is named", () => {
      const INSPECTED = "etcd2 member intact 10\netcd3 member intact 11";
      const { code, stderr } = fetch({ ...member, INSPECTED });
      expect(code).toBe(1);
      expect(stderr).toContain(
        "etcd3 has newer data than the etcd member on this host (revision 9)",
      );
      expect(stderr).toContain(`to lose the newer writes, set restore.from: ${database};`);
      expect(proposedRestore(stderr)).toMatchObject({ from: "member", host: "etcd3" });
      expect(fetch({ FROM: database, INSPECTED })).toEqual(succeeded);
      expect(restore({ FROM: database })).toMatchObject({ code: 0, stderr: "" });
      expect(machine.read(database)).toBe(databaseAt(9));
    });

    it("is restored from a member that is as new as the others", () => {
      const INSPECTED = "etcd2 member intact 9\netcd3 member empty 0";
      expect(fetch({ ...member, INSPECTED })).toEqual(succeeded);
    });

    it("asks a member in maintenance for its revision", () => {
      etcd.stop(addressOf("etcd1"));
      etcd.start(addressOf("etcd2"));
      machine.write("/etcd/revision", "10\n");
      const { stderr } = fetch(member);
      expect(stderr).toContain("the member on etcd2: unchecked, revision 10\n");
      expect(stderr).toContain("remove `maintenance: true` from the entry of etcd2");
    });

    it("prints a section that keeps evenIfHealthy, and whose host stays a text", () => {
      const INSPECTED = "10 member intact 10";
      const { stderr } = fetch({ ...member, INSPECTED, EVEN_IF_HEALTHY: "yes" });
      expect(proposedRestore(stderr)).toMatchObject({ host: "10", evenIfHealthy: true });
    });

    it("proposes the newest intact snapshot if all members are damaged, and else the repository", () => {
      machine.write(database, databaseAt("damaged"));
      const [intact = ""] = machine.list(snapshots);
      machine.write(`${snapshots}/29990101T000000Z-etcd1-r8.db`, databaseAt(8));
      const INSPECTED = "etcd2 member damaged 0\netcd3 member damaged 0";
      const proposal = () => proposedRestore(fetch({ ...member, INSPECTED }).stderr);
      expect(proposal()).toMatchObject({ from: intact, host: "etcd1" });
      machine.delete(`${snapshots}/${intact}`);
      expect(proposal()).toMatchObject({ from: "latest" });
    });

    it("proposes a member in place of a damaged snapshot", () => {
      machine.write("/root/damaged.db", databaseAt("damaged"));
      const { stderr } = fetch({ FROM: "/root/damaged.db" });
      expect(stderr).toContain("the snapshot /root/damaged.db is damaged; nothing was changed");
      expect(proposedRestore(stderr)).toMatchObject({ from: "member", host: "etcd1" });
    });

    it("takes a snapshot that is older than a member only if the stack file means it", () => {
      const [name = ""] = machine.list(snapshots);
      machine.write("/var/lib/kubeadm-ha/restore.db", "of an unfinished restore");
      const { stderr } = fetch();
      expect(stderr).toContain(`to lose the newer writes, set restore.from: ${name};`);
      expect(proposedRestore(stderr)).toMatchObject({ from: "member", host: "etcd1" });
      expect(machine.read("/var/lib/kubeadm-ha/restore.db")).toBe("of an unfinished restore");
      expect(machine.has("/var/lib/kubeadm-ha/restore.db.new")).toBe(false);
      expect(fetch({ FROM: name })).toEqual(succeeded);
      expect(fetch({ EVEN_IF_HEALTHY: "yes" })).toEqual(succeeded);
    });

    it("is restored from the member's data that another restore has put aside, whatever the clock says", () => {
      machine.write(`${aside}/29990101T000000Z/snap/db`, databaseAt(3));
      machine.write(`${aside}/29990101T000000Z/wal/0.wal`, "");
      putAside();
      // An etcd that fails to start leaves a database without a log.
      machine.write(database, databaseAt(0));
      expect(inspect().stdout).toBe("etcd1 member intact 9\n");
      expect(fetch(member)).toEqual(succeeded);
      expect(restore(member)).toMatchObject({ code: 0, stderr: "" });
      expect(machine.read(database)).toBe(databaseAt(9));
      expect(machine.list(aside)).toHaveLength(3);
    });

    it("does not take what was put aside long ago for a member that has lost its data since", () => {
      putAside();
      etcd.holds("etcd1", "c1");
      machine.delete("/var/lib/etcd/member");
      expect(fetch(member).stderr).toContain("this host has no etcd data; nothing was changed");
    });

    it("names the member's own data that an unfinished restore of an older snapshot has put aside", () => {
      putAside();
      const [kept = ""] = machine.list(aside);
      machine.write("/var/lib/etcd/member/wal/0.wal", "");
      machine.write(database, databaseAt(1.8e15));
      machine.write("/var/lib/etcd/member/restored-from", `${1.8e15} 7\n`);
      const { from } = proposedRestore(fetch(member).stderr);
      expect(from).toBe(`${aside}/${kept}/snap/db`);
      expect(fetch({ FROM: from })).toEqual(succeeded);
      expect(restore({ FROM: from })).toMatchObject({ code: 0, stderr: "" });
      expect(machine.read(database)).toBe(databaseAt(9));
      expect(machine.read(from)).toBe(databaseAt(9));
    });

    it("does not call a database damaged that it cannot check", () => {
      machine.stub("flock", '[[ $1 != -ns ]] || exit 1\nexec /usr/bin/flock "$@"');
      machine.stub("df", "printf 'Avail\\n200\\n'");
      expect(inspect().stdout).toMatch(
        /^etcd1 member unchecked 0\n.*\nwarning .*not checked: .*\tmake room in /,
      );
      expect(fetch(member).stderr).toContain("only 200 MiB are free there; nothing was changed");
      machine.write("/etcd/old", "");
      expect(inspect().stdout).toMatch(/^etcd1 member unchecked 0\n[^]*\tcopy etcdutl from /);
    });
  });

  it("is stopped on the other hosts, once for each restore", () => {
    const stop = (): Outcome => machine.step("stop-etcd", stopParameters);
    machine.write("/etc/systemd/system/etcd.service", "");
    expect(stop().code).toBe(0);
    expect(machine.has("/var/lib/etcd/member")).toBe(false);
    expect(machine.has("/var/lib/kubeadm-ha/etcd-member")).toBe(false);
    expect(machine.list(aside)).toHaveLength(1);
    machine.forget();
    expect(stop().code).toBe(0);
    expect(etcd.service()).toEqual([]);
  });

  it("keeps its old data if it is interrupted while they are moved to another disk", () => {
    const stop = (): Outcome => machine.step("stop-etcd", stopParameters);
    machine.write(`${aside}/new/id`, "half\n");
    // To another disk, `cp -l` fails and `mv` copies. The power fails while the old data are deleted.
    machine.stub(
      "rm",
      `if [[ -e \${2:-}/id && $2 == /var/lib/etcd/* && ! -e /tmp/failed ]]; then
        touch /tmp/failed
        /usr/bin/rm "$2/id"
        kill -9 $PPID
        exit
      fi
      exec /usr/bin/rm "$@"`,
    );
    machine.stub("cp", '[[ $1 != -al ]] || exit 1\nexec /usr/bin/cp "$@"');
    machine.stub(
      "mv",
      `[[ \${2%/*} != /var/lib/etcd || $3 == /var/lib/etcd/* ]] || { cp -a "$2" "$3" && exec rm -rf "$2"; }
      exec /usr/bin/mv "$@"`,
    );
    expect(stop().code).not.toBe(0);
    expect(stop().code).toBe(0);
    expect(machine.list("/var/lib/etcd")).toEqual([]);
    const kept = machine.list(aside).map((name) => machine.read(`${aside}/${name}/id`));
    expect(kept).toEqual(["id-etcd1\n"]);
  });
});

describe("a control plane that is no member of stacked etcd any more", () => {
  let host: JoiningNode;
  beforeEach(() => {
    host = new JoiningNode();
    host.join(controlPlane);
    host.write(
      "/etc/kubernetes/manifests/etcd.yaml",
      "    - etcd\n    - --initial-cluster=cp2=https://192.168.1.22:2380\n    - --initial-cluster-state=existing\n    - --name=cp2\n",
    );
    // The kubelet starts etcd if the manifest names all members.
    host.stub(
      "systemctl",
      `manifest=/etc/kubernetes/manifests/etcd.yaml
      if [[ $* == "start kubelet" ]] && grep -qs "initial-cluster=cp1=.*,cp2=" $manifest; then
        sed -i 's/unstarted, , \\(.*192.168.1.22:2380\\), ,/started, cp2, \\1, https:\\/\\/192.168.1.22:2379,/' /etcd/members
        mkdir -p /var/lib/etcd/member
        touch /etcd/up/192.168.1.22
      fi`,
    );
    host.stub("ctr");
  });
  afterEach(() => host.remove());

  it("stops a restore at its inspection if its member has a second manifest", () => {
    host.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp2\nrole=control-plane\n");
    const pod = '{"metadata":{"name":"etcd","namespace":"kube-system"}}';
    host.write("/etc/kubernetes/manifests/etcd.old", pod);
    const parameters = { HOST_NAME: "cp2", ADDRESS: "192.168.1.22" };
    expect(host.step("inspect-etcd-data", parameters, "control-plane")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("etcd.old also defines kube-system/etcd\n"),
    });
  });

  it("is stopped with its API server when another member is restored", () => {
    host.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp2\nrole=control-plane\n");
    const parameters = { HOST_NAME: "cp2", RESTORE: "r1", MEMBERS: "cp2 192.168.1.22\n" };
    expect(host.step("stop-etcd", parameters, "control-plane")).toEqual(succeeded);
    const stopped = host.list("/var/lib/kubeadm-ha/stopped-manifests");
    expect(stopped).toEqual(["etcd.yaml", "kube-apiserver.yaml"]);
    expect(host.list(aside)).toHaveLength(1);
  });

  it("joins it again with new data, and keeps running", () => {
    host.write("/etcd/members", (host.read("/etcd/members") ?? "").replace(/^.*cp2.*\n/m, ""));
    host.forget();
    expect(host.join(controlPlane)).toMatchObject({
      code: 0,
      stdout: "uid-1",
    });
    expect(host.kubeadmCalls()).toEqual([]);
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
    expect(host.read("/etc/kubernetes/manifests/etcd.yaml")).toBe(
      "    - etcd\n" +
        "    - --initial-cluster=cp1=https://192.168.1.21:2380,cp2=https://192.168.1.22:2380\n" +
        "    - --initial-cluster-state=existing\n    - --name=cp2\n",
    );
    expect(host.list("/var/lib/kubeadm-ha/stopped-manifests")).toEqual([]);
    expect(host.list(aside)).toHaveLength(1);
  });

  it("returns after a restore, before its update, and keeps the join credential", () => {
    host.write("/etcd/members", (host.read("/etcd/members") ?? "").replace(/^.*cp2.*\n/m, ""));
    host.write("/var/lib/kubeadm-ha/join.conf", "the join credential\n");
    host.cluster.addNode("cp2");
    host.stub("kubelet", "echo Kubernetes v1.37.2");
    host.forget();
    expect(host.join({ ...controlPlane, ONLY_RETURN: "yes" })).toEqual(succeeded);
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
    expect(host.list("/var/lib/kubeadm-ha/stopped-manifests")).toEqual([]);
    expect(host.has("/var/lib/kubeadm-ha/join.conf")).toBe(true);
    expect(host.kubeadmCalls()).toEqual([]);
  });

  it("registers its Node again if the snapshot is older than that", () => {
    host.cluster.addNode("cp2");
    host.run(["mv", "/cluster/nodes/cp2", "/tmp/cp2"], "");
    host.stub("systemctl", '[[ $* != "start kubelet" ]] || mv /tmp/cp2 /cluster/nodes/');
    host.stub("kubelet", "echo Kubernetes v1.37.2");
    expect(host.join({ ...controlPlane, ONLY_RETURN: "yes" })).toEqual(succeeded);
    expect(host.cluster.node("cp2").labels).toContain("node-role.kubernetes.io/control-plane=");
  });

  it.each(["stacked", "external"] as const)(
    "restarts its controller manager and scheduler after a restore of %s etcd, although both still run",
    (ETCD_TOPOLOGY) => {
      for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler"])
        host.write(`/running/${name}`, "");
      host.stub(
        "ctr",
        `case $* in
          *'containers ls -q'*) echo "\${6##*==}" ;;
          *'tasks ls') ls /running | sed 's/$/ 1 RUNNING/' ;;
          *'tasks kill'*) rm "/running/$7" ;;
        esac`,
      );
      host.cluster.addNode("cp2");
      host.stub("kubelet", "echo Kubernetes v1.37.2");
      expect(host.join({ ...controlPlane, ETCD_TOPOLOGY, ONLY_RETURN: "yes" })).toEqual(succeeded);
      expect(host.list("/running")).toEqual(["kube-apiserver"]);
      expect(host.calls("systemctl")).toContain("systemctl start kubelet");
    },
  );

  it("is left to its join after a restore if it is a new machine", () => {
    host.delete("/etc/kubernetes/kubelet.conf");
    host.forget();
    expect(host.join({ ...controlPlane, ONLY_RETURN: "yes" })).toEqual(succeeded);
    expect([...host.calls("kubectl"), ...host.kubeadmCalls()]).toEqual([]);
  });

  /** Restores the control plane on cp2, by default from its own data of a stacked etcd. */
  function restoreControlPlane(
    more: Partial<StepParameters["restore-control-plane"]> = {},
  ): Outcome {
    host.extendStub(
      "kubectl",
      `[[ $* != *"--raw /version" ]] || exec echo '{"gitVersion":"v1.37.2"}'`,
    );
    return host.step("restore-control-plane", {
      HOST_NAME: "cp2",
      ADDRESS: controlPlane.ADDRESS,
      ENDPOINT: controlPlane.ENDPOINT,
      KUBEADM_CONFIG: "kubernetesVersion: v1.37.2\n",
      ETCD_TOPOLOGY: "stacked",
      MEMBERS: `cp2 ${controlPlane.ADDRESS} key/1 control-plane\n`,
      FROM: "member",
      RESTORE: "r1",
      ...more,
    });
  }

  it("is restored from its own data at another address, if its kubelet.conf was deleted", () => {
    const address = "10.20.0.22";
    const baseline = "/var/lib/kubeadm-ha/baselines/update";
    host.write(database, databaseAt(7));
    host.write("/var/lib/etcd/member/wal/0.wal", "");
    host.write(`${snapshots}/old.db`, "a snapshot\n");
    host.delete("/etc/kubernetes/kubelet.conf");
    expect(host.has(baseline)).toBe(true);
    host.write("/var/lib/kubeadm-ha/failover-server", "192.168.1.9:8443\n");
    // The real `kubeadm init` refuses the manifests of an earlier one, and would keep its certificates with the previous address.
    host.stub(
      "kubeadm",
      `case "$1 $2" in
        version*) echo v1.37.2 ;;
        reset*) rm -rf /etc/kubernetes/manifests/* /etc/kubernetes/pki/* /var/lib/etcd/member ;;
        "init --config") [[ -z $(ls /etc/kubernetes/manifests) ]] && touch /etcd/up/${address} ;;
      esac`,
    );
    host.forget();
    host.write("/etcd/alarms", "memberID:7  alarm:CORRUPT\n");
    const outcome = restoreControlPlane({
      ADDRESS: address,
      MEMBERS: `cp2 ${address} key/${address}/1 control-plane\n`,
    });
    expect(outcome).toEqual(succeeded);
    // With the alarm of a former member, etcd would refuse all writes.
    expect(host.has("/etcd/alarms")).toBe(false);
    expect(host.kubeadmCalls().slice(0, 2)).toEqual(["reset", "init"]);
    expect(host.read("/var/lib/etcd/member/restored-from")).toMatch(/^\d+ 7\n$/);
    expect(host.list(aside)).toHaveLength(1);
    expect(host.list(snapshots)).toEqual(["old.db"]);
    // An update could otherwise return to the manifests with the previous address.
    expect(host.has(baseline)).toBe(false);
    expect(host.has("/var/lib/kubeadm-ha/failover-server")).toBe(false);
    expect(host.list("/var/lib/kubeadm-ha/stopped-manifests")).toEqual([]);
  });

  it("starts the restored control plane without a change of the kubelet's kubeconfig, which an interruption would leave", () => {
    const kubeconfig = `    server: https://${controlPlane.ENDPOINT}\n`;
    host.write("/etc/kubernetes/kubelet.conf", kubeconfig);
    host.write(database, databaseAt(7));
    host.write("/var/lib/etcd/member/wal/0.wal", "");
    host.stub("kubeadm", "[[ $1 != version ]] || echo v1.37.2");
    host.stub(
      "systemctl",
      `if [[ $* == "start kubelet" && -e /etc/kubernetes/manifests/etcd.yaml ]]; then
        cp /etc/kubernetes/kubelet.conf /tmp/read-by-kubelet
        touch /etcd/up/${controlPlane.ADDRESS}
      fi`,
    );
    const outcome = restoreControlPlane();
    expect(outcome).toEqual(succeeded);
    expect(host.read("/tmp/read-by-kubelet")).toBe(kubeconfig);
    expect(host.read("/etc/kubernetes/kubelet.conf")).toBe(kubeconfig);
  });

  it("gives up its question for an earlier restore soon, if etcd has just lost its quorum", () => {
    // /readyz succeeds for the last time before the question. kubectl obeys the last of several time limits.
    host.extendStub(
      "kubectl",
      `if [[ $* == *restored* ]]; then
        printf '%s\\n' "$@" | grep -e --request-timeout | tail -n 1 >>/cluster/time-limits
        echo 500 >/cluster/api/${controlPlane.ENDPOINT}
        echo "Unable to connect to the server: context deadline exceeded" >&2
        exit 1
      fi`,
    );
    const outcome = host.bash(`
      HOST_NAME=cp2 ADDRESS=${controlPlane.ADDRESS} ENDPOINT=${controlPlane.ENDPOINT} LOG=/tmp/log
      STEP=test KUBEADM_CONFIG=x ETCD_TOPOLOGY=stacked MEMBERS=x FROM=latest RESTORE=r1
      source ${scriptsPath}/steps/restore-control-plane.sh
      cluster_is_restored || echo "not restored"`);
    expect(outcome).toEqual({ ...succeeded, stdout: "not restored\n" });
    expect(host.read("/cluster/time-limits")).toBe("--request-timeout=3s\n");
  });

  it("restores the record with the members whose machines it does not know", () => {
    const line = (name: string, identity: string, role = "control-plane"): string =>
      `${name} 192.168.1.2${name.at(-1)} ${identity} ${role}\n`;
    const old = ["cp1", "cp2", "cp3"].map((name) => line(name, "old/1")).join("");
    host.cluster.setRecord("members", old + line("w9", "old/1", "worker"));
    host.stub("kubeadm", "[[ $1 != version ]] || echo v1.37.2");
    const outcome = restoreControlPlane({
      ETCD_TOPOLOGY: "external",
      MEMBERS: line("cp1", "new/1") + line("cp2", "old/1") + line("w9", "-", "worker"),
      FROM: "latest",
    });
    expect(outcome).toEqual(succeeded);
    expect(host.cluster.record("unconfirmed")).toBe("cp3\nw9");
    expect(host.cluster.record("members")).toContain("w9 192.168.1.29 old/1 worker");
    expect(host.cluster.nodes()).toEqual(["cp2"]);
  });

  it("or whose disk was replaced by an empty one, replaces its member", () => {
    host.delete("/var/lib/etcd/member", "/etcd/up/192.168.1.22");
    host.etcd.add("cp3", "192.168.1.23");
    host.forget();
    expect(host.join(controlPlane)).toMatchObject({ code: 0, stderr: "" });
    expect(host.kubeadmCalls()).toEqual([]);
    expect(host.etcd.changes().map((one) => one.split(" ", 2).join(" "))).toEqual([
      "member remove",
      "member add",
      "member promote",
    ]);
    expect([...host.etcd.voters()].sort()).toEqual(["cp1", "cp2", "cp3"]);
  });

  it("continues in the next run if it gets much data", () => {
    host.write("/etcd/members", (host.read("/etcd/members") ?? "").replace(/^.*cp2.*\n/m, ""));
    host.write("/etcd/behind", "40\n");
    expect(host.join(controlPlane).stderr).toContain("the etcd member is not promoted");
    host.forget();
    expect(host.join(controlPlane).code).toBe(0);
    expect(host.etcd.changes().filter((one) => !one.startsWith("member promote"))).toEqual([]);
    expect(host.etcd.voters()).toEqual(["cp1", "cp2"]);
    expect(host.list(aside)).toHaveLength(1);
  });

  it("starts its API server if only that was missing after an interruption", () => {
    const stopped = "/var/lib/kubeadm-ha/stopped-manifests/kube-apiserver.yaml";
    host.write(stopped, "");
    expect(host.join(controlPlane).code).toBe(0);
    expect(host.has(stopped)).toBe(false);
    expect(host.has("/etc/kubernetes/manifests/kube-apiserver.yaml")).toBe(true);
  });

  it("is left alone while it is a member", () => {
    // The host is now as an interrupted join leaves it.
    host.delete("/var/lib/etcd/member/complete");
    host.forget();
    expect(host.join(controlPlane).code).toBe(0);
    expect(host.calls("ctr")).toEqual([]);
    expect(host.etcd.changes()).toEqual([]);
  });
});
