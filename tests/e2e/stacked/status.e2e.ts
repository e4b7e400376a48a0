import { clusterStatus } from "../../../lab/pulumi";
import { eventually } from "../support/eventually";
import { isolate, reconnect } from "../support/faults/machines";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

/** Runs `kubeadm-ha status`, and expects it to show exactly these problems. @returns what it printed. */
async function expectStatus(
  when: string,
  { code, problems }: { readonly code: number; readonly problems: readonly string[] },
): Promise<string> {
  const { seconds, ...result } = await clusterStatus(stacked.lab);
  const found = [...result.stdout.matchAll(/^ {2}([A-Z]\w+) {2}/gm)].map(([, name]) => name);
  expect([result.code, found, result.stderr]).toEqual([code, problems, ""]);
  console.log(`${when}: ${seconds.toFixed(1)} s\n${result.stdout}`);

  return result.stdout;
}

/** Without its manifest the kubelet ends a static pod. */
const manifest = "/etc/kubernetes/manifests/etcd.yaml";
const taken = "/etc/kubernetes/etcd.scenario";
const stopEtcd = (host: string): Promise<string> =>
  stacked.outputOf(host, `mv ${manifest} ${taken}`);
const startEtcd = (host: string): Promise<string> =>
  stacked.outputOf(host, `[[ ! -e ${taken} ]] || mv ${taken} ${manifest}`);

beforeAll(async () => {
  await stacked.ensureCluster();
  await stackedCluster(stacked).healthy();
});

describe("kubeadm-ha status", () => {
  it("shows a healthy cluster", async () => {
    // The first backups may still be running.
    expect((await clusterStatus(stacked.lab, ["--wait", "3m"])).code).toBe(0);
    const picture = await expectStatus("healthy", { code: 0, problems: [] });
    expect(picture).toMatch(/^e2e is healthy {2}https:\/\/198\.18\.1\.10:6443\n/);
    expect(picture).toMatch(/^ {2}load balancers {2}lb: up$/m);
    expect(picture).toMatch(/^ {2}control planes {2}cp1, cp2, cp3: ready, 1\.37\.2$/m);
    expect(picture).toMatch(/^ {2}etcd .*\(leader\).*: \d+ MiB of 2\.0 GiB, 3\.7\.\d+$/m);
    expect(picture).toMatch(/^ {2}workers {9}1 of 1 Ready, 1\.37\.2$/m);
    expect(picture).toMatch(/^ {2}backup {10}\d+ (min|h) ago$/m);
    expect(picture).toMatch(/^ {2}certificates {4}valid for \d+ d$/m);
  });

  it("shows a worker and an etcd member that do not work", async () => {
    await stacked.outputOf("w1", "systemctl stop kubelet");
    // The API notices it after 50 s. An API server without its etcd ends in the meantime, so that one is stopped later.
    await eventually(120, () =>
      expectStatus("a kubelet stopped", { code: 1, problems: ["NodeNotReady"] }),
    );
    await stopEtcd("cp3");
    const problems = ["EtcdMemberDown", "NodeNotReady"];
    await eventually(30, () => expectStatus("degraded", { code: 1, problems }));
  });

  it("shows a host that is silent", async () => {
    await isolate(stacked, "cp3");
    try {
      const problems = ["HostUnreachable", "NodeNotReady"];
      await expectStatus("with a silent host", { code: 1, problems });
    } finally {
      await reconnect(stacked, "cp3");
    }
  });

  it("shows that the API is unavailable, and why", async () => {
    await stopEtcd("cp2");
    const problems = ["ApiUnavailable", "EtcdNoMajority"];
    await eventually(30, () => expectStatus("unavailable", { code: 2, problems }));
  });

  it("waits until the cluster is healthy again", async () => {
    await Promise.all(["cp2", "cp3"].map(startEtcd));
    await stacked.outputOf("w1", "systemctl start kubelet");
    const { code, stdout, stderr, seconds } = await clusterStatus(stacked.lab, ["--wait", "8m"]);
    console.log(`healthy again after ${seconds.toFixed(0)} s:\n${stderr}${stdout}`);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^e2e is healthy /)]);
    await stackedCluster(stacked).healthy();
  });
});
