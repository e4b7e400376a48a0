import { backupSettings } from "../../../components/render/etcd/backup";
import { backup as schema } from "../../../config/schema/backup";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, stubBody, type Outcome } from "../../support/sandbox";

const folder = "/var/lib/kubeadm-ha/snapshots";
const address = "192.168.1.21";
let machine: Sandbox;
let etcd: FakeEtcd;

/** Installs the backup settings, as the step `certificates` does. */
function settings(more: object = {}, credentials: Record<string, string> = {}): void {
  machine.write("/var/lib/kubeadm-ha/backup.env", backupSettings(schema.parse(more), credentials));
}

beforeEach(() => {
  machine = new Sandbox();
  etcd = new FakeEtcd(machine);
  etcd.add("cp1", address);
  machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp1\nrole=control-plane\n");
  settings();
});
afterEach(() => machine.remove());

const backup = (): Outcome => machine.step("backup", { HOST_NAME: "cp1", ADDRESS: address });
const snapshots = (): string[] => machine.list(folder);

describe("a backup", () => {
  it("is a verified snapshot, whose name has the time, the host and etcd's revision", () => {
    const { code, stdout, stderr } = backup();
    expect([code, stderr]).toEqual([0, ""]);
    expect(stdout).toMatch(/^\d{8}T\d{6}Z-cp1-r7\.db\n$/);
    expect(snapshots()).toEqual([stdout.trim()]);
    expect(machine.mode(`${folder}/${stdout.trim()}`)).toBe("600");
    expect(etcd.record("backup/cp1")).toMatch(new RegExp(`^\\d{10} ${stdout.trim()}$`));
  });

  it("that is damaged is deleted, and costs no older one", () => {
    settings({ keep: 1 });
    const before = backup().stdout.trim();
    machine.write("/etcd/damaged", "");
    const { code, stderr } = backup();
    expect(code).toBe(1);
    expect(stderr).toContain("cp1: backup: the new snapshot of etcd is damaged");
    machine.write("/etcd/interrupted", "1\n");
    expect(backup().stderr).toContain("could not open connection");
    expect(snapshots()).toContain(before);
    expect(snapshots().filter((name) => name.startsWith("2"))).toEqual([before]);
  });

  it("is kept without an etcdutl, and the next run that verifies the cluster repeats the warning", () => {
    machine.delete("/.usr-local/lib/kubeadm-ha/etcdutl");
    const warning = "warning cp1: backup: this host has no etcdutl";
    const { code, stdout } = backup();
    expect([code, stdout]).toEqual([0, expect.stringContaining(warning)]);
    expect(snapshots()).toEqual([expect.stringMatching(/Z-cp1-r7\.db$/)]);
    const parameters = { HOST_NAME: "cp1", MEMBERS: `cp1 ${address}\n`, INTERVAL_HOURS: "6" };
    expect(machine.step("check-backups", parameters).stdout).toContain(warning);
    machine.write("/.usr-local/lib/kubeadm-ha/etcdutl", stubBody("etcdutl"), 0o755);
    backup();
    expect(machine.step("check-backups", parameters).stdout).toBe("");
  });

  it("that etcdutl cannot check is kept aside, and costs no older one", () => {
    settings({ keep: 1 });
    const before = backup().stdout.trim();
    machine.write("/etcd/revision", "unreadable\n");
    expect(backup().stderr).toContain("cannot check the new snapshot: Error: snapshot file");
    expect(snapshots()).toEqual([before, "unchecked.db"]);
  });

  it("is not created if it would fill the disk that etcd writes to", () => {
    machine.stub("df", "printf 'Avail\\n900\\n'");
    const { code, stderr } = backup();
    expect(code).toBe(1);
    expect(stderr).toContain("it needs 2 MiB, and only 900 MiB are free");
    expect(machine.calls("etcdctl").filter((call) => call.includes("save"))).toEqual([]);
  });

  it("is reported if the member does not serve, or if backups are disabled", () => {
    etcd.stop(address);
    expect(backup().stderr).toContain("the etcd member on this host does not serve");
    settings({ enabled: false });
    expect(backup().stderr).toContain("backups are disabled");
  });

  it("waits for the member if systemd runs it, which makes up for a missed one before etcd serves", () => {
    etcd.stop(address);
    const file = "/var/lib/kubeadm-ha/backup.env";
    machine.write(file, `${machine.read(file) ?? ""}INVOCATION_ID=1\n`);
    const boots = `echo >>/tmp/tries; (($(wc -l </tmp/tries) < 3)) || touch /etcd/up/${address}`;
    machine.extendStub("timeout", boots);
    expect(backup().code).toBe(0);
    expect(snapshots()).toHaveLength(1);
  });
});

describe("a backup by the timer", () => {
  it.each([
    ["waits for a clock that is being synchronized after a boot", 20, "yes", 3, 3],
    ["waits at most until five minutes after the boot", 270, "yes", 99, 4],
    ["does not wait on a host without NTP", 20, "no", 99, 1],
    ["does not wait long after the boot", 9000, "yes", 99, 0],
  ])("%s", (_, uptime, hasNtp, synchronizedAt, questions) => {
    const file = "/var/lib/kubeadm-ha/backup.env";
    machine.write(file, `${machine.read(file) ?? ""}INVOCATION_ID=1\n`);
    machine.proc("uptime", `${uptime}.50 1.00\n`);
    machine.stub(
      "timedatectl",
      `echo NTP=${hasNtp}; echo >>/tmp/asked
      if (($(wc -l </tmp/asked) < ${synchronizedAt})); then echo NTPSynchronized=no; else echo NTPSynchronized=yes; fi`,
    );
    expect(backup().code).toBe(0);
    expect(machine.calls("timedatectl")).toHaveLength(questions);
    expect(snapshots()).toHaveLength(1);
  });
});

describe("old snapshots", () => {
  const old = ["20260101T000000Z-cp1-r1.db", "20260102T000000Z-cp1-r2.db"];
  beforeEach(() => old.forEach((name) => machine.write(`${folder}/${name}`, "x".repeat(2 ** 21))));

  it("are deleted when there are more than `keep`, the oldest first", () => {
    settings({ keep: 2 });
    const name = backup().stdout.trim();
    expect(snapshots()).toEqual([old[1], name]);
  });

  it("are deleted when they take more than `maxMib`, but not the newest", () => {
    machine.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=3\n");
    expect(backup().stdout.trim()).toBe(snapshots().at(-1));
    expect(snapshots()).toHaveLength(2);
  });
});

describe("a snapshot with a date in the future", () => {
  const latest = (): string => machine.bash("newest_snapshot").stdout.trim();

  it.each([1, 7, 900])("and the revision %d does not displace the new one", (revision) => {
    machine.write(`${folder}/20990101T000000Z-cp1-r${revision}.db`, "x");
    settings({ keep: 1 });
    const name = backup().stdout.trim();
    expect(snapshots()).toEqual([name]);
  });

  it("is deleted before a good one with newer data", () => {
    const good = "20260101T000000Z-cp1-r6.db";
    for (const name of [good, "20990101T000000Z-cp1-r5.db"])
      machine.write(`${folder}/${name}`, "x");
    settings({ keep: 2 });
    const name = backup().stdout.trim();
    expect(snapshots()).toEqual([good, name]);
  });

  it("is only `latest` if it has newer data, as when this host's clock is behind", () => {
    const good = "20260101T000000Z-cp1-r10.db";
    for (const name of [good, "20990101T000000Z-cp1-r9.db", "20990102T000000Z-cp1-r10.db"])
      machine.write(`${folder}/${name}`, "x");
    expect(latest()).toBe(good);
    machine.write(`${folder}/20980101T000000Z-cp1-r11.db`, "x");
    expect(latest()).toBe("20980101T000000Z-cp1-r11.db");
  });
});

describe("a repository", () => {
  const repository = "s3:https://s3.example.com/bucket";
  const credentials = { RESTIC_PASSWORD: "it's secret", AWS_ACCESS_KEY_ID: "id" };
  beforeEach(() => {
    settings({ repository }, credentials);
    machine.stub("restic", '[[ $RESTIC_PASSWORD == "it\'s secret" && $AWS_ACCESS_KEY_ID == id ]]');
  });

  it("gets an encrypted copy; password and keys are in no argument", () => {
    expect(backup().code).toBe(0);
    const calls = machine.calls("restic").map((call) => call.replace(/\d{8}T\d{6}Z/, "TIME"));
    expect(calls).toEqual([
      "restic cat config --no-lock",
      expect.stringMatching(
        /^restic --quiet backup --stdin --stdin-filename TIME-cp1-r7.db --host cp1 --tag etcd,bytes-\d+,cluster-c1$/,
      ),
      "restic --quiet snapshots --no-lock --json --tag=etcd",
      "restic --quiet forget --tag etcd,cluster-c1 --group-by  --keep-within 30d --keep-last 20 --prune",
    ]);
    expect(machine.calls().join("\n")).not.toContain("secret");
  });

  const daysFrom = (first: number, count: number): number[] =>
    Array.from({ length: count }, (_, i) => first + i);

  it.each([
    ["a copy on each day", daysFrom(0, 40), 30],
    ["copies from the future", daysFrom(-50, 90), 30],
    ["a clock that has jumped ahead by 400 days", [0, ...daysFrom(400, 31)], 429],
    ["that jump and few copies", [0, ...daysFrom(400, 5)], 405],
  ])("keeps the last 30 days that have copies, with %s", (_, ages, days) => {
    const copies = ages.map((age) => {
      const time = new Date(Date.now() - age * 86_400_000).toISOString();
      const path = `/${time.replaceAll(/[-:]|\.\d+/g, "")}-cp1-r1.db`;
      return { paths: [path], id: "a1", tags: ["etcd", "bytes-9", "cluster-c1"] };
    });
    machine.write("/tmp/copies", JSON.stringify(copies));
    machine.extendStub("restic", "[[ $2 != snapshots ]] || exec cat /tmp/copies");
    expect(backup().code).toBe(0);
    expect(machine.calls("restic").at(-1)).toContain(` --keep-within ${days}d `);
  });

  it("ignores a copy whose name or size no backup has", () => {
    const copy = (path: string, bytes = "9") => ({
      paths: [path],
      id: "a1",
      tags: [`bytes-${bytes}`],
    });
    const name = "20270301T120000Z-cp1-r1.db";
    const copies = [copy(`/${name}`), copy("/a 9 b own\nc"), copy("/../a"), copy("/a", "$(id)")];
    machine.write("/tmp/copies", JSON.stringify(copies));
    machine.write("/run/kubeadm-ha/made", "");
    const { stdout } = machine.bash(
      'run_or_die() { cp /tmp/copies "$4"; }; read_copies etcd; echo "$COPIES"',
    );
    expect(stdout).toBe(`${name} 9 a1 unknown\n`);
  });

  it("loses no copy if its list cannot be read", () => {
    machine.extendStub("restic", "[[ $2 != snapshots ]] || exit 1");
    const { code, stdout } = backup();
    expect([code, stdout]).toEqual([0, expect.stringContaining("old copies cannot be deleted")]);
    expect(machine.calls("restic").join()).not.toContain("forget");
  });

  it("is created at its first use", () => {
    machine.extendStub("restic", "[[ $1 != cat ]] || exit 1");
    expect(backup().code).toBe(0);
    expect(machine.calls("restic")[1]).toBe("restic init");
  });

  it("is only created by a backup, not by a list, which shows this host's snapshots all the same", () => {
    machine.extendStub("restic", "[[ $1 != cat ]] || exit 1");
    const name = "20260101T000000Z-cp1-r1.db";
    machine.write(`${folder}/${name}`, "x");
    const { code, stdout, stderr } = machine.step("list-backups", { HOST_NAME: "cp1" });
    expect([code, stdout]).toEqual([1, `cp1 ${name} 1\n`]);
    expect(stderr).toContain("cannot be used");
    expect(machine.calls("restic")).toEqual(["restic cat config --no-lock"]);
  });

  it("is reached through the host's HTTP proxy", () => {
    machine.write("/etc/environment", 'https_proxy="http://proxy:3128"\n');
    machine.stub("restic", "[[ $https_proxy == http://proxy:3128 ]]");
    expect(backup().code).toBe(0);
  });

  it("on an SFTP server gets the stack's key; its program is not in /run, which may be `noexec`", () => {
    settings({ repository: "sftp:b@s:/b" }, { ...credentials, SFTP_PRIVATE_KEY: "KEY" });
    machine.stub("restic", "[[ $(type -P ssh) == /var/lib/kubeadm-ha/sftp/ssh ]]");
    expect(backup().code).toBe(0);
    expect(machine.read("/var/lib/kubeadm-ha/sftp/key")).toBe("KEY\n");
    expect(machine.mode("/var/lib/kubeadm-ha/sftp/key")).toBe("600");
  });

  it("on a REST server gets its login in the address, where every restic finds it", () => {
    const login = { RESTIC_REST_USERNAME: "me@x", RESTIC_REST_PASSWORD: "p/ä ss%" };
    settings({ repository: "rest:https://b:8000/prod" }, { ...credentials, ...login });
    machine.stub("restic", 'echo "$RESTIC_REPOSITORY" >/tmp/address');
    expect(backup().code).toBe(0);
    expect(machine.read("/tmp/address")).toBe(
      "rest:https://me%40x:p%2F%C3%A4%20ss%25@b:8000/prod\n",
    );
    expect(machine.calls().join("\n")).not.toContain("me%40x");
    machine.stub("restic", "exit 1");
    expect(backup().stderr).toContain("repository rest:https://b:8000/prod cannot be used");
  });

  it("of a newer format is reported with the restic that it needs", () => {
    const error = "Fatal: config cannot be loaded: unsupported repository version";
    machine.stub("restic", `echo '${error}' >&2; exit 1`);
    expect(backup().stderr).toMatch(/restic is too old .*\n {2}fix: .* \/usr\/local\/bin\/restic/);
    expect(machine.calls("restic")).toEqual(["restic cat config --no-lock"]);
  });

  it("with another password is reported; the snapshot on the host stays", () => {
    machine.stub("restic", "echo 'Fatal: wrong password or no key found' >&2; exit 1");
    const { code, stderr } = backup();
    expect(code).toBe(1);
    expect(stderr).toContain(`the backup repository ${repository} cannot be used:`);
    expect(stderr).toContain("wrong password");
    expect(stderr).toContain("fix: check backup.repository and the secret backupCredentials");
    expect(snapshots()).toHaveLength(1);
    expect(etcd.record("backup/cp1")).toBeUndefined();
  });

  /** Lets restic 0.18 repeat a request that the store refuses, until its time is up. */
  const refuses = (words: string): void =>
    machine.extendStub(
      "restic",
      `if [[ $1 == cat ]]; then
        printf 'Stat(<config/>) returned error, retrying after %s: Stat: ${words}\\n' 622.8ms 1.2s
        printf 'Fatal: unable to open config file: context canceled\\nIs there a repository at the following location?\\nx\\n'
        exit 124
      fi`,
    );

  it("is reported in the store's own words, and only a silent one does not answer", () => {
    refuses("Access Denied.");
    expect(backup().stderr).toContain("cannot be used:\n    Stat: Access Denied.\n  fix: ");
    machine.stub("restic", "exit 124");
    expect(backup().stderr).toContain("does not answer");
    expect(machine.calls("restic")).not.toContain("restic init");
  });

  it("gets its bucket at its first use, or the store says why not", () => {
    refuses("The specified bucket does not exist");
    expect(backup().code).toBe(0);
    machine.extendStub("restic", "[[ $1 != init ]] || { echo 'MakeBucket: denied'; exit 1; }");
    expect(backup().stderr).toContain("bucket does not exist\n    MakeBucket: denied\n");
  });

  it.each([0, 1])("that deletes nothing costs no backup (restic ends with %d)", (code) => {
    machine.extendStub(
      "restic",
      `[[ $2 != forget ]] || { echo 'unable to remove snapshot/1 from the repository' >&2; exit ${code}; }`,
    );
    expect(backup()).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(
        /^warning cp1: backup: old copies cannot be deleted .*unable to remove.*\t.*\n2.*\.db\n$/,
      ) as string,
    });
    expect(etcd.record("backup/cp1")).toBeDefined();
  });

  it("in a folder must be on another file system, which may not be mounted", () => {
    settings({ repository: "/mnt/backup" }, credentials);
    const problem = "the backup repository /mnt/backup is not on a mounted file system";
    expect(backup().stderr).toContain(problem);
    machine.write("/mnt/backup/.folder", "");
    expect(backup().stderr).toContain(problem);
    expect(machine.calls("restic")).toEqual([]);
    machine.stub(
      "stat",
      'if [[ $* == *backup ]]; then echo /mnt; else exec /usr/bin/stat "$@"; fi',
    );
    expect(backup().code).toBe(0);
  });

  it("is waited for while another member deletes old copies", () => {
    machine.extendStub(
      "restic",
      `if [[ $2 == backup && ! -e /tmp/once ]]; then
        touch /tmp/once
        echo 'unable to create lock in backend: repository is already locked exclusively' >&2
        exit 1
      fi`,
    );
    expect(backup().code).toBe(0);
    expect(machine.calls("restic").filter((call) => call.includes(" backup "))).toHaveLength(2);
  });
});

describe("check-backups", () => {
  const check = (): Outcome =>
    machine.step("check-backups", {
      HOST_NAME: "cp1",
      MEMBERS: `cp1 ${address}\n`,
      INTERVAL_HOURS: "6",
    });
  const hoursAgo = (hours: number): string => `${Math.floor(Date.now() / 1000) - hours * 3600}`;

  it("warns if there is no backup, or if the newest is older than three intervals", () => {
    expect(check().stdout).toContain("warning cp1: check-backups: etcd has no backup\t");
    etcd.setRecord("backup/cp1", `${hoursAgo(40)} a.db`);
    etcd.setRecord("backup/cp2", `${hoursAgo(19)} b.db`);
    etcd.setRecord("backup/cp3", `${hoursAgo(-9600)} future.db`);
    expect(check().stdout).toContain("the newest backup of etcd is 19 hours old: b.db\t");
    etcd.setRecord("backup/cp3", `${hoursAgo(17)} c.db`);
    expect(check()).toEqual({ code: 0, stdout: "", stderr: "" });
  });
});

it("a snapshot is created before a member is removed, once in a step, unless backups are disabled", () => {
  for (const name of ["cp2", "cp3"]) etcd.add(name, `192.168.1.2${name.slice(2)}`);
  const text = `HOST_NAME=cp1 STEP=test LOG=/tmp/log; : >$LOG
    remove_etcd_member ${address} id-cp3 cp3; remove_etcd_member ${address} id-cp2 cp2`;
  expect(machine.bash(text).code).toBe(0);
  expect(snapshots()).toHaveLength(1);
  const saved = machine.calls("etcdctl").findIndex((call) => call.includes("snapshot save"));
  const removed = machine.calls("etcdctl").findIndex((call) => call.includes("member remove"));
  expect(saved).toBeGreaterThan(0);
  expect(removed).toBeGreaterThan(saved);
});

describe("the snapshot from before a minor upgrade", () => {
  let revision = 10;
  /** Begins a change of the version, with data that are newer than all before. */
  function change(from: string, to: string): void {
    machine.write("/etcd/revision", `${++revision}\n`);
    const call = `STEP=test HOST_NAME=cp1 KUBERNETES_VERSION=${to}
      snapshot_before_version ${address} ${from}`;
    expect(machine.bash(call)).toMatchObject({ code: 0, stderr: "" });
  }
  function verified(version: string): void {
    machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp1\nrole=etcd\n");
    etcd.setRecord("version", version);
    const parameters = { HOST_NAME: "cp1", MEMBERS: `cp1 ${address}\n`, INTERVAL_HOURS: "6" };
    expect(machine.step("check-backups", parameters)).toMatchObject({ code: 0, stderr: "" });
  }
  const kept = (): string[] =>
    [...machine.step("list-backups", { HOST_NAME: "cp1" }).stdout.matchAll(/-r(\d+)\.db \d+ (.+)/g)]
      .map(([, number, upgrade]) => `${number} before ${upgrade}`)
      .sort();
  beforeEach(() => {
    revision = 10;
    settings({ keep: 1 });
    change("1.33.4", "1.34.3");
  });

  it("outlasts the rotation, a resumed run, a reverted rollback and a patch release, and can be restored by its name", () => {
    const [name] = snapshots();
    change("1.33.4", "1.34.3");
    verified("1.34.3");
    change("1.34.3", "1.33.4");
    change("1.33.4", "1.34.3");
    change("1.34.3", "1.34.4");
    expect(snapshots()).not.toContain(name);
    expect(kept()).toEqual(["11 before 1.34"]);
    expect(
      machine.bash(
        `STEP=test; get_snapshot ${name} ${name} /tmp/fetched; intact_revision ${name} /tmp/fetched`,
      ).stdout,
    ).toBe("11\n");
  });

  it("goes by the API server's version on a control plane", () => {
    change("1.34.3", "1.35.1");
    machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=cp1\nrole=control-plane\n");
    machine.write(
      "/etc/kubernetes/manifests/kube-apiserver.yaml",
      "    image: registry.k8s.io/kube-apiserver:v1.35.1\n",
    );
    expect(machine.bash("STEP=test; clean_up_upgrade_snapshots")).toMatchObject({
      code: 0,
      stderr: "",
    });
    expect(kept()).toEqual(["12 before 1.35"]);
  });

  it("stays after a rollback beside that of the next attempt, until an upgrade to a later version", () => {
    change("1.34.3", "1.33.4");
    verified("1.33.4");
    change("1.33.4", "1.34.3");
    expect(kept()).toEqual(["11 before 1.34", "13 before 1.34"]);
    change("1.34.3", "1.35.1");
    expect(kept()).toHaveLength(3);
    verified("1.35.1");
    expect(kept()).toEqual(["14 before 1.35"]);
  });
});
