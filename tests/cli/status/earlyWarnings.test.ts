import type { DiskFacts, HostFacts } from "../../../cli/shared/health/facts";
import { Failure } from "../../../config/common/failure";
import { inHours, ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

let cluster: ObservedCluster;
beforeEach(() => (cluster = new ObservedCluster(stackFile({ balancers: 2, virtualIp: true }))));

/** The problems without their fixes. */
const problems = (): string[] => cluster.problems().map((text) => text.split("\n")[0] ?? "");
const inDays = (days: number): number => inHours(days * 24);
const onWorker = (facts: HostFacts): ObservedCluster =>
  cluster.knows({
    waiting: { hosts: [], unchecked: [], skipped: [], facts: new Map([["w1", facts]]) },
  });

describe("a file system", () => {
  const gib = 1024 ** 2;
  const roomy = { mount: "/var", usedKib: 33 * gib, freeKib: 59 * gib, inodes: 0, freeInodes: 0 };
  const low = "DiskSpaceLow: cp2: the file system /var has only";

  it.each<[string, Partial<DiskFacts>, string[]]>([
    ["with room", {}, []],
    ["that is large, with a small share free", { usedKib: 2000 * gib }, []],
    ["that is small and empty", { usedKib: 100, freeKib: 50_000 }, []],
    ["that is 99 % full", { usedKib: 99 * gib, freeKib: gib }, [`${low} 1024 MiB free (1 %)`]],
    ["with few inodes", { inodes: 1000, freeInodes: 90 }, [`${low} 90 inodes free (9 %)`]],
    ["with a small share of many inodes", { inodes: 1e8, freeInodes: 1e6 }, []],
  ])("%s", (_, disk, expected) => {
    cluster.change("cp2", { disks: [{ ...roomy, ...disk }] });
    expect(problems()).toEqual(expected);
  });
});

describe("clocks", () => {
  /** Lets the hosts' clocks be so many seconds ahead, by logins that take two seconds. */
  function setClocks(offsets: Readonly<Record<string, number>>, others = 0): void {
    for (const name of ["lb1", "lb2", "cp1", "cp2", "cp3"]) {
      const offset = (offsets[name] ?? others) * 1000;
      cluster.change(name, { clockOffset: { least: offset - 1000, most: offset + 1000 } });
    }
  }

  it("name the hosts that differ from most others", () => {
    setClocks({ cp1: -7200, cp2: 6, lb2: 32 });
    expect(problems()).toEqual([
      "ClockWrong: lb2: its clock is 30 s ahead of the other hosts' clocks",
      "ClockWrong: cp1: its clock is 2 h behind the other hosts' clocks",
    ]);
  });

  it("do not differ because a login was slow", () => {
    setClocks({});
    cluster.change("cp1", { clockOffset: { least: -500, most: 19_000 } });
    expect(problems()).toEqual([]);
  });

  it("include those of workers", () => {
    setClocks({});
    onWorker({ clockOffset: { least: -64_000, most: -61_000 } });
    expect(problems()).toEqual([
      "ClockWrong: w1: its clock is 60 s behind the other hosts' clocks",
    ]);
  });

  it("may all differ a little from this machine's", () => {
    setClocks({}, 200);
    expect(problems()).toEqual([]);
  });

  it("that are all far ahead of this machine's make no date a future one", () => {
    setClocks({}, 3 * 3600);
    cluster.change("cp1", { certificatesBegin: inHours(2) });
    expect(problems()).toEqual([
      "ClockWrong: the hosts' clocks are 3 h ahead of the clock of this machine",
    ]);
  });
});

describe("a backup with a date in the future", () => {
  it("is named with its host, and is not the newest", () => {
    const lastBackups = { cp1: inHours(-40), cp2: inDays(400), former: inDays(9) };
    for (const name of ["cp1", "cp2", "cp3"]) cluster.change(name, { lastBackups });
    expect(problems()).toEqual([
      "ClockWrong: cp2: its last backup has a date 400 d in the future",
      "BackupTooOld: the newest backup of etcd is 40 h old",
    ]);
    expect(cluster.picture()).toMatch(/backup +40 h ago/);
  });

  it("is a problem with the scripts of an older release, too", () => {
    for (const name of ["cp1", "cp2", "cp3"]) cluster.change(name, { newestBackup: inDays(400) });
    expect(problems()).toEqual([
      "BackupTooOld: the age of etcd's newest backup is unknown, because its date is in the future",
    ]);
    expect(cluster.status().newestBackup).toBeNull();
  });
});

describe("certificates", () => {
  const renewal = "run `kubeadm-ha ssh cp2 sudo systemctl start kubeadm-ha-renew-certificates`";

  it("that are not valid yet are named, with the renewal on a control plane node", () => {
    cluster.change("cp2", { certificatesBegin: inDays(400) });
    onWorker({ kubeletCertificate: { begins: inDays(3), expires: inDays(368) } });
    expect(cluster.problems()).toEqual([
      `ClockWrong: cp2: a certificate only becomes valid in 400 d\n  fix: when the host's clock is right, ${renewal}`,
      "ClockWrong: w1: the kubelet's client certificate only becomes valid in 3 d\n  fix: when the host's clock is right, run `kubeadm-ha repair w1`",
    ]);
  });

  it.each([
    [-328, 37, []],
    [-9, 1, []],
    [-345, 20, ["the kubelet has not renewed its client certificate, which expires in 20 d"]],
    [-366, -1, ["the kubelet's client certificate has expired"]],
  ])("of a kubelet, from day %d to day %d: %j", (begins, expires, texts) => {
    onWorker({ kubeletCertificate: { begins: inDays(begins), expires: inDays(expires) } });
    expect(problems()).toEqual(texts.map((text) => `CertificateExpiresSoon: w1: ${text}`));
  });

  it("that a component has not read are named, unless a step is at work there", () => {
    cluster.change("cp2", { staleComponents: ["kube-scheduler"] });
    expect(cluster.problems()).toEqual([
      `CertificateExpiresSoon: cp2: kube-scheduler still runs with an older certificate than the one on the disk\n  fix: ${renewal}`,
    ]);
    expect(cluster.change("cp2", { changing: true }).problems()).toEqual([]);
  });
});

describe("an alarm of etcd", () => {
  const corrupt = (member: string): string =>
    `EtcdAlarm: etcd refuses all writes, because the data of ${member} differ from those of the other members (alarm CORRUPT)`;

  it.each([
    ["memberID:18249187646912138822 alarm:CORRUPT ", [corrupt("the member on cp2")]],
    ["memberID:18249187646912138829  alarm:CORRUPT", [corrupt("the member fd422379fda50e4d")]],
    ["alarm:CORRUPT ", [corrupt("a member")]],
    [
      "memberID:18249187646912138823 alarm:3 ",
      ["EtcdAlarm: etcd has raised the alarm 3 for the member on cp3"],
    ],
    ["etcdserver: no leader", []],
  ])("%j is named once", (error, expected) => {
    for (const i of [1, 2, 3])
      cluster.changeEtcd(`cp${i}`, { id: `1824918764691213882${i}`, errors: [error] });
    expect(problems()).toEqual(expected);
  });
});

it("a standby in FAULT is down", () => {
  cluster.changeLoadBalancer("lb2", { fault: true });
  expect(problems()).toEqual([
    "LoadBalancerDown: keepalived is in the state FAULT on lb2, which cannot take over the virtual IP",
  ]);
});

it("a host that cannot be reached keeps the fix of its failure", () => {
  cluster.fail("lb2", new Failure("another host key", { host: "lb2", fix: "compare it" }));
  expect(cluster.problems()).toEqual(["HostUnreachable: lb2: another host key\n  fix: compare it"]);
});
