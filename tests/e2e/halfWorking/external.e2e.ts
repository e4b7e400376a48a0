// A cluster of version 1.1.0 with external etcd and nginx gets the guards. Then each part of the API's path gets each fault.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { versions } from "../../../lab/build/versions";
import { run } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { eleventhRelease } from "../../support/lastRelease";
import { eventually } from "../support/eventually";
import { HalfWorking } from "../support/faults/halfWorking";
import { repair, statusOf } from "../support/faults/repair";
import { driftOf, expectNoDrift } from "../support/hosts/drift";
import { inNetworkOf } from "../support/hosts/hostSnapshot";
import { expectClean } from "../support/hosts/leftovers";
import { say } from "../support/life/stages";
import { unpackForLab } from "../support/suite/earlierCommit";
import {
  allHosts,
  balancers,
  controlPlanes,
  etcdHosts,
  external as suite,
  virtualIp,
} from "../support/suite/external";
import { succeed } from "../support/suite/pulumiRun";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { acknowledged, failuresAfter } from "../support/writes/writes";

const cluster = new HalfWorking({ suite, virtualIp, controlPlanes, etcdHosts, balancers });
const { parts } = cluster;
const follower = parts["an etcd follower"];
const standby = parts["the standby load balancer"];
const release = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-release-"));

function writeStackFile(kind: string, ...edits: Edit[]): void {
  suite.writeStackFile((stack) => {
    Object.assign(stack.config["kubeadm-ha:loadBalancer"], { kind });
    // The lab does not have the release's default.
    Object.assign(stack.config["kubeadm-ha:etcd"], { version: versions.etcd });
    for (const edit of edits) edit(stack);
  });
}

/** Today's default would restart the API servers, so a failed write would say nothing about the guards or the firewall. */
const unverifiedKubelets = kubernetes({ kubeletServingCertificates: false });
const withoutFirewall: Edit = ({ config }) =>
  void (config["kubeadm-ha:firewall"] = { enabled: false });

/** Expects that no write fails during some work. */
async function withoutFailedWrites(work: () => Promise<unknown>): Promise<void> {
  const writer = await cluster.startWriter();
  const began = Date.now();
  await work();
  await writer.steady(Date.now());
  const { writes, lost } = await writer.stop();
  expect({ failures: failuresAfter(began, writes), lost }).toEqual({ failures: "", lost: [] });
}

function itLosesItsRoute(kind: string): void {
  const title = `with ${kind}, the load balancer with the virtual IP loses its route to the API servers`;
  it(title, async () => {
    const addresses = controlPlanes.map((name) => suite.addressOf(name));
    const fault = cluster.drop({ output: `ip daddr { ${addresses.join()} } tcp dport 6443` });
    const active = parts["the load balancer with the virtual IP"];
    expect(await cluster.trial(title, active, fault)).toBeLessThan(15);
  });
}

beforeAll(async () => {
  writeStackFile("nginx");
  await Promise.all([unpackForLab(eleventhRelease, release), suite.freshHosts()]);
  await succeed({ ...suite.lab, root: release }, ["up", "--yes", "--skip-preview"]);
});

afterAll(async () => {
  rmSync(release, { recursive: true, force: true });
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await suite.removeHosts();
});

it("the cluster takes today's code without a failed write", async () => {
  // The firewall comes in a run of its own.
  writeStackFile("nginx", unverifiedKubelets, withoutFirewall);
  await withoutFailedWrites(() => suite.pulumiUp());
  await expectNoDrift(suite, allHosts);
});

it("status and drift notice a guard that does not run, and repair starts it", async () => {
  await suite.outputOf("cp2", "systemctl stop kubeadm-ha-guard-etcd");
  await suite.outputOf(
    "lb1",
    "systemctl stop kubeadm-ha-guard-api; rm /usr/local/lib/kubeadm-ha/guard-api",
  );
  expect(JSON.stringify((await statusOf(suite)).problems)).toContain("kubeadm-ha repair cp2");
  const drifted = (await driftOf(suite)).hosts.filter(({ state }) => state !== "clean");
  expect(drifted.map(({ name }) => name).sort()).toEqual(["cp2", "lb1"]);
  for (const host of ["cp2", "lb1"]) {
    expect(await repair(suite, [host, "--yes"])).toMatchObject({ code: 0 });
  }
  await expectNoDrift(suite, allHosts);
});

it("the cluster gets the firewall, beside which the guards must work", async () => {
  writeStackFile("nginx", unverifiedKubelets);
  await withoutFailedWrites(() => suite.pulumiUp());
});

cluster.eachFault("nginx", Object.keys(parts) as (keyof typeof parts)[]);

itLosesItsRoute("nginx");

it("status names the member that has lost its peers, and no healthy host", async () => {
  await cluster.trial(
    "status",
    follower,
    cluster.faultsOf(follower)["loses its peers"],
    async (host) => {
      const problems = (await statusOf(suite)).problems.map(({ text }) => text).join("\n");
      say(problems);
      expect(problems).toMatch(new RegExp(`${host}.*taken|taken.*${host}`));
      expect(problems).not.toMatch(/repair (cp|lb)/);
    },
  );
});

it("etcd runs again after journald was stopped", async () => {
  const stop =
    "systemctl stop systemd-journald systemd-journald.socket systemd-journald-dev-log.socket";
  const start =
    "systemctl start systemd-journald.socket systemd-journald-dev-log.socket systemd-journald";
  // etcd logs a connection that does not speak TLS.
  const script = `pid() { systemctl show --value -p MainPID etcd; }; former=$(pid); ${stop}; ${start}
    echo >/dev/tcp/127.0.0.1/2379; began=$(date +%s%3N)
    for _ in {1..300}; do [[ $(pid) != "$former" ]] && systemctl is-active -q etcd && break; sleep 0.1; done
    echo $(($(date +%s%3N) - began))`;
  const seconds = Number(await suite.outputOf(await follower.host(), script)) / 1000;
  say(`etcd runs again ${seconds.toFixed(1)} s after its first line of log`);
  expect(seconds).toBeLessThan(15);
});

it("a healthy member is reachable again after its guard has hung while it was out", async () => {
  await cluster.healthy();
  const member = await follower.host();
  const thaw = await cluster.faultsOf(follower).freezes(member);
  await eventually(30, async () => expect(await cluster.takenOut()).toHaveLength(2));
  // After a SIGKILL systemd would remove the rules at once.
  await suite.outputOf("cp1", "systemctl kill --signal STOP kubeadm-ha-guard-etcd");
  const began = Date.now();
  await thaw();
  await eventually(30, () => suite.outputOf("cp1", `: >/dev/tcp/${suite.addressOf(member)}/2379`));
  say(
    `the member is reachable ${((Date.now() - began) / 1000).toFixed(1)} s after its guard has hung`,
  );
  await suite.outputOf("cp1", "systemctl kill --signal KILL kubeadm-ha-guard-etcd");
  await eventually(30, () => suite.outputOf("cp1", "systemctl is-active kubeadm-ha-guard-etcd"));
});

it("a member that is being defragmented is out", async () => {
  await cluster.healthy();
  const { program, args, options } = await productCommand(suite.lab, "etcd", [
    "defragment",
    "--yes",
  ]);
  const writer = await cluster.startWriter();
  const began = Date.now();
  const { stdout, stderr } = await run(program, args, { ...options, timeout: 600 });
  const { writes, lost } = await writer.stop();
  say(`${stdout}${stderr}failed writes:\n${failuresAfter(began, writes)}`);
  expect(lost).toEqual([]);
  const log = await suite.outputOf("cp2", "journalctl -u kubeadm-ha-guard-etcd -o cat");
  for (const host of etcdHosts) expect(log).toContain(`${host} is taken out: held`);
});

it("the load balancers change to HAProxy, which needs no guard", async () => {
  writeStackFile("haproxy");
  await suite.pulumiUp();
  expect(await suite.outputOf("lb1", "find /etc /usr/local/lib -name '*guard-api*'")).toBe("");
});

cluster.eachFault("HAProxy", [
  "an API server",
  "the load balancer with the virtual IP",
  "the standby load balancer",
]);

itLosesItsRoute("HAProxy");

it("no write fails when the standby with the higher priority loses its address, ten times", async () => {
  await cluster.healthy();
  await suite.outputOf(
    "lb1",
    "systemctl stop keepalived; sleep 2; systemctl start keepalived; sleep 4",
  );
  expect(await standby.host()).toBe("lb1");
  await withoutFailedWrites(async () => {
    for (let i = 0; i < 10; i++) {
      const end = await cluster.addressLoss("lb1");
      // The pauses move the next loss within the second of keepalived's check.
      await suite.outputOf("lb1", "sleep 2");
      await end();
      await suite.outputOf("lb1", `sleep 4.${i}`);
    }
  });
  expect(await suite.outputOf("lb1", "journalctl -u keepalived --since -60s -o cat")).not.toContain(
    "MASTER",
  );
});

it("no write fails while the standby with the higher priority has no routes", async () => {
  await cluster.healthy();
  expect(await standby.host()).toBe("lb1");
  await withoutFailedWrites(async () => {
    const end = await cluster.routeLoss("lb1");
    await suite.outputOf("lb1", "sleep 25");
    await end();
    await suite.outputOf("lb1", "sleep 5");
  });
  expect(await cluster.holders()).toEqual(["lb2"]);
});

it("five minutes without quorum take no member out, and writes resume when it returns", async () => {
  await cluster.healthy();
  const writer = await cluster.startWriter();
  const onTwo = (command: string) =>
    Promise.all(["etcd2", "etcd3"].map((host) => suite.outputOf(host, command)));
  await onTwo("systemctl stop etcd");
  for (let i = 0; i < 30; i++) {
    await suite.outputOf("w1", "sleep 10");
    expect(await cluster.takenOut()).toEqual([]);
  }
  const returned = Date.now();
  await onTwo("systemctl start --no-block etcd");
  await writer.steady(returned);
  const { writes, lost } = await writer.stop();
  const first = writes.find((write) => write.start > returned && acknowledged(write));
  say(
    `writes resume ${(((first?.end ?? NaN) - returned) / 1000).toFixed(1)} s after the members' start`,
  );
  expect(lost).toEqual([]);
});

it("the teardown removes the guards", async () => {
  await suite.pulumiDestroy();
  await expectClean(suite, allHosts, virtualIp);
  expect(await inNetworkOf(suite, "cp1", "nft list tables")).not.toContain("guard");
});
