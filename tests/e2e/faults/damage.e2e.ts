import { readFileSync } from "node:fs";
import path from "node:path";

import type { Cause } from "../../../cli/shared/health/causes";
import { shellQuote } from "../../../components/text/assignments";
import { virtualIp } from "../support/cluster/keepalived";
import { stackedMembers } from "../support/cluster/stackedEtcd";
import { eventually } from "../support/eventually";
import { damages, whileEtcdIsDown, type Damage } from "../support/faults/damage";
import { causeOn, hostIn, repair, statusOf, type Repaired } from "../support/faults/repair";
import { expectZeroedDatabasesRepaired } from "../support/faults/zeroedDatabases";
import { lookScript } from "../support/operator/look";
import { restoring } from "../support/restore/backup";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { startWriter, type Writer } from "../support/writes/writer";

const special = suite("special");
const nodes = ["cp1", "cp2", "cp3", "w1"];
const times: string[] = [];

/** Two load balancers with a virtual IP, three control planes, and a worker with a label. */
const shape: Edit = ({ config }) => {
  config["kubeadm-ha:workers"].splice(1);
  Object.assign(config["kubeadm-ha:workers"][0] ?? {}, { labels: { rack: "a" } });
  const hosts = [special.hostEntry("lb1", 7), special.hostEntry("lb2", 8)];
  Object.assign(config["kubeadm-ha:loadBalancer"], { virtualIp, hosts });
};

const ledger = readFileSync(
  path.join(__dirname, "../applications/cases/app-local-volume.yaml"),
  "utf8",
).replaceAll("w2", "w1");

/** A pod on w1 with an emptyDir. */
const withEmptyDir = (name: string): string =>
  JSON.stringify({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name },
    spec: {
      nodeName: "w1",
      volumes: [{ name: "work", emptyDir: {} }],
      containers: [
        {
          name: "web",
          image: "registry.lab/lab/web:1",
          args: ["wait"],
          volumeMounts: [{ name: "work", mountPath: "/work" }],
        },
      ],
    },
  });

const etcdctl = (host: string, args: string): Promise<string> => {
  const pki = "/var/lib/kubeadm-ha/pki/etcd";
  const tls = `--cacert ${pki}/ca.crt --cert ${pki}/client.crt --key ${pki}/client.key`;
  const endpoint = `--endpoints https://${special.addressOf(host)}:2379`;
  return special.outputOf(host, `/usr/local/lib/kubeadm-ha/etcdctl ${endpoint} ${tls} ${args}`);
};
const uids = (): Promise<string> =>
  special.kubectl("get nodes -o jsonpath='{.items[*].metadata.uid}'");
const asideOn = (host: string): Promise<string> =>
  special.outputOf(host, "ls /var/lib/etcd/kubeadm-ha-aside 2>/dev/null || true");

async function emptyDirOf(pod: string): Promise<string> {
  const uid = await special.kubectl(`get pod ${pod} -o jsonpath='{.metadata.uid}'`);
  return `/var/lib/kubelet/pods/${uid}/volumes/kubernetes.io~empty-dir/work/file`;
}

/** Expects a healthy cluster, whose application runs with the file in its local volume. */
async function expectWhole(): Promise<void> {
  expect((await statusOf(special, "--wait", "1m")).problems).toEqual([]);
  await eventually(120, async () => {
    const process = "$(pgrep -fx '/web serve')";
    expect(await special.outputOf("w1", `cat /proc/${process}/root/data/file`)).toBe("kept");
  });
}

/** Runs the repair that `status` has printed, and expects that it cures the host. */
async function follow(what: string, { command }: Cause): Promise<Repaired> {
  const result = await repair(special, [hostIn(command), "--yes"]);
  if (result.code !== 0) throw new Error(result.output);
  expect(result.state).toBe("repaired");
  times.push(`${result.seconds.toFixed(0).padStart(4)} s  ${what} on ${result.host}`);
  await expectWhole();
  return result;
}

/** Does the damage, and expects that `status` names it. */
async function inflict(damage: Damage, host: string): Promise<Cause> {
  await special.outputOf(host, damage.script);
  const cause = await causeOn(special, host, damage.cause);
  expect(`${cause.text}\n${cause.error}`).toMatch(damage.says);
  return cause;
}

/** Waits for a problem, and runs the `kubeadm-ha ssh` of its fix. */
async function followFix(name: string, says: RegExp): Promise<void> {
  const text = await eventually(60, async () => {
    const found = (await statusOf(special)).problems.find((problem) => problem.name === name);
    expect(found?.text).toMatch(says);
    return found?.text ?? "";
  });
  const [, host = "", command = ""] = /`kubeadm-ha ssh (\S+) sudo ([^`]+)`/.exec(text) ?? [];
  await special.outputOf(host, command);
  await expectWhole();
}

beforeAll(async () => {
  await special.ensureCluster(shape);
  await special.kubectl("apply -f -", { input: ledger });
  await special.kubectl("rollout status statefulset/ledger --timeout=100s");
  await special.outputOf("w1", "echo kept >/srv/ledger/file");
});

afterAll(async () => {
  console.log(`the repairs, each with its smoke test:\n${times.join("\n")}`);
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await special.removeHosts();
});

describe("while a client writes, and the stack file has an edit that no run has applied", () => {
  let writer: Writer;
  let firstUids: string;

  beforeAll(async () => {
    special.writeStackFile((stack) => {
      shape(stack);
      kubernetes({ kubelet: { maxPods: 77 } })(stack);
      stack.config["kubeadm-ha:workers"][0]!["labels"] = { rack: "b" };
    });
    firstUids = await uids();
    writer = await startWriter(special, { on: "w1" });
  });

  it("the repair of a healthy node changes nothing", async () => {
    const look = `${lookScript}\nfind /etc/kubernetes /etc/containerd /var/lib/kubeadm-ha/{pki,baselines} /var/lib/kubelet/pki -printf '%p %C@\\n' | sort`;
    const before = await special.outputOf("cp1", look);
    const result = await repair(special, ["cp1", "--yes"]);
    expect(result).toMatchObject({ code: 0, state: "healthy", findings: [], actions: [] });
    expect(await special.outputOf("cp1", look)).toBe(before);
    times.push(`${result.seconds.toFixed(0).padStart(4)} s  nothing on cp1`);
  });

  it("a worker's containerd gets a new store, and only an evicted pod loses its emptyDir", async () => {
    for (const pod of ["stays", "evicted"]) {
      await special.kubectl("apply -f -", { input: withEmptyDir(pod) });
    }
    await special.kubectl("wait --for=condition=Ready pod/stays pod/evicted --timeout=100s");
    const files = [await emptyDirOf("stays"), await emptyDirOf("evicted")];
    await special.outputOf("w1", `echo kept | tee ${files.join(" ")}`);
    const cause = await inflict(damages.containerdDatabase, "w1");
    await special.kubectl("delete pod evicted --wait=false");
    const { lostEmptyDirs, putAside } = await follow(damages.containerdDatabase.text, cause);
    expect(lostEmptyDirs).toEqual(["default/evicted"]);
    expect(await special.outputOf("w1", `cat ${files[0]}`)).toBe("kept");
    const store = putAside.findLast((directory) => directory.startsWith("/var/lib/containerd/"));
    await special.outputOf("w1", `test -s ${store}/io.containerd.metadata.v1.bolt/meta.db`);
    await special.kubectl("delete pod stays");
  });

  it(
    "a containerd that runs without one of its databases gets a new store",
    async () => {
      await expectZeroedDatabasesRepaired(special, "w1");
      await expectWhole();
    },
    15 * 60_000,
  );

  it.each([
    ["kubeletCheckpoint", "w1"],
    ["kubeletSettings", "w1"],
    ["kubeletBinary", "w1"],
    ["networkConfiguration", "w1"],
    ["kubeletCertificate", "w1"],
    ["kubeletDisk", "cp3"],
    ["containerdDatabase", "cp2"],
    ["apiServerCertificate", "cp2"],
    ["schedulerManifest", "cp3"],
    ["haproxySettings", "lb1"],
    ["keepalivedFault", "lb1"],
  ] as const)("%s on %s is named, and repaired", async (name, host) => {
    await follow(damages[name].text, await inflict(damages[name], host));
  });

  it("the first control plane's member is repaired alone, also after a repair that was killed", async () => {
    const snapshots = "ls /var/lib/kubeadm-ha/snapshots 2>/dev/null || true";
    const before = (await special.outputOf("cp1", snapshots)).split("\n").filter(Boolean);
    const cause = await inflict(damages.etcdDatabase, "cp1");

    const asideBefore = await asideOn("cp2");
    const second = await repair(special, ["cp2", "--put-aside", "etcd", "--yes"]);
    expect(second).toMatchObject({ code: 1, putAside: [] });
    expect(second.failure?.problem).toMatch(/quorum/);
    expect(await asideOn("cp2")).toBe(asideBefore);

    // The step is killed with its caller, when the data are aside and the member has not joined again.
    const killed = new AbortController();
    const first = repair(special, ["cp1", "--yes"], { signal: killed.signal }).catch(
      () => "killed",
    );
    const waitAndKill =
      "until [[ ! -e /var/lib/etcd/member ]]; do sleep 0.05; done; kill -KILL -- -$(ps -o pgid= -p $(</run/kubeadm-ha/lock) | tr -d ' ')";
    await Promise.race([
      special.outputOf("cp1", waitAndKill).finally(() => killed.abort()),
      first.then(() => expect(killed.signal.aborted).toBe(true)),
    ]);
    await first;
    const { putAside } = await follow(`${damages.etcdDatabase.text}, after a kill`, cause);
    const data = putAside.findLast((directory) => directory.startsWith("/var/lib/etcd/"));
    await special.outputOf("cp1", `test -s ${data}/member/snap/db`);
    const after = (await special.outputOf("cp1", snapshots)).split("\n");
    expect(after).toEqual(expect.arrayContaining(before));
  });

  it("a member that was rolled back to an older copy of its disk joins again", async () => {
    const leaders = (await statusOf(special)).etcd.filter(({ leader }) => leader);
    // A new leader would not know what the member has had, and would send it the rest.
    const host = leaders[0]?.name === "cp2" ? "cp3" : "cp2";
    await special.outputOf(host, "rm -rf /root/member; cp -a /var/lib/etcd/member /root/member");
    await writer.steady(Date.now(), 20);
    const rolledBack: Damage = {
      text: "the etcd member is rolled back",
      script: whileEtcdIsDown("rm -r /var/lib/etcd/member && mv /root/member /var/lib/etcd/"),
      cause: { part: "etcd", code: "damaged" },
      says: /tocommit/,
    };
    await follow(rolledBack.text, await inflict(rolledBack, host));
  });

  it("a full disk is named before it stops etcd, and no repair is tried", async () => {
    const mount = "mount -t tmpfs -o size=1g,mode=0700 kha-disk /var/lib/etcd";
    const move = `mv /var/lib/etcd/member /root/ && ${mount} && mv /root/member /var/lib/etcd/`;
    await special.outputOf("cp3", whileEtcdIsDown(move));
    await expectWhole();
    const fill = "fallocate -l $(($(df -B1 --output=avail /var/lib/etcd | tail -n 1) - 20000000))";
    await special.outputOf("cp3", `${fill} /var/lib/etcd/filler`);
    const { problems } = await statusOf(special);
    expect(problems).toMatchObject([
      {
        name: "DiskSpaceLow",
        text: expect.stringMatching(/^cp3: the file system \/var\/lib\/etcd /),
      },
    ]);
    const result = await repair(special, ["cp3", "--yes"]);
    expect(result).toMatchObject({ code: 1, findings: [{ code: "disk-full" }], actions: [] });
    await special.outputOf("cp3", "rm /var/lib/etcd/filler");
    await expectWhole();
  });

  it("a backup from the future is named, and the printed fix cures it", async () => {
    await etcdctl("cp2", `put kubeadm-ha/backup/cp2 ${shellQuote("4000000000 future.db")}`);
    await followFix("ClockWrong", /^cp2: its last backup has a date .* in the future/);
  });

  it("a certificate that was renewed by hand is named, and the printed fix cures it", async () => {
    await special.outputOf("cp1", "kubeadm certs renew scheduler.conf");
    await followFix("CertificateExpiresSoon", /^cp1: kube-scheduler still runs with an older/);
  });

  it("all Nodes have stayed", async () => {
    expect(await uids()).toBe(firstUids);
  });

  it("a deleted Node comes back with the labels of the last run", async () => {
    await special.kubectl("delete node w1");
    await follow("the Node is deleted", await causeOn(special, "w1", { code: "node-missing" }));
    expect(await special.kubectl("get node w1 -o jsonpath='{.metadata.labels.rack}'")).toBe("a");
  });

  it("no node has got the edit, no write is lost, and the client has never waited ten seconds", async () => {
    const { lost, gap, acknowledged } = await writer.stop();
    times.push(`the client's longest wait: ${gap.toFixed(1)} s; ${acknowledged} writes`);
    const limits = await special.kubectl(
      "get nodes -o jsonpath='{.items[*].status.capacity.pods}'",
    );
    expect(limits.split(" ")).toEqual(nodes.map(() => "110"));
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
  });
});

describe("damage for which etcd itself stops all writes", () => {
  beforeAll(() => special.writeStackFile(shape));

  it("a member with the alarm CORRUPT joins again, and the alarm ends", async () => {
    const { id } = (await stackedMembers(special, "cp1")).find(({ name }) => name === "cp2")!;
    const alarm = { action: "ACTIVATE", memberID: BigInt(`0x${id}`).toString(), alarm: "CORRUPT" };
    const pki = "/var/lib/kubeadm-ha/pki/etcd";
    await special.outputOf(
      "cp1",
      `curl -sSf --cacert ${pki}/ca.crt --cert ${pki}/client.crt --key ${pki}/client.key https://${special.addressOf("cp1")}:2379/v3/maintenance/alarm -d '${JSON.stringify(alarm)}'`,
    );
    const cause = await causeOn(special, "cp2", { part: "etcd", code: "damaged" });
    expect(cause.text).toContain("CORRUPT");
    await follow("the alarm CORRUPT", cause);
    expect(await etcdctl("cp1", "alarm list")).toBe("");
  });

  it("without quorum no data are put aside, and the printed restore works", async () => {
    const before = await asideOn("cp2");
    await Promise.all([
      special.outputOf("cp1", damages.etcdDatabase.script),
      special.outputOf("cp2", damages.etcdDatabase.script),
    ]);
    const { command } = await causeOn(special, "cp2", damages.etcdDatabase.cause);
    const result = await repair(special, [hostIn(command), "--yes"]);
    expect(result).toMatchObject({
      code: 1,
      actions: [],
      withoutQuorum: { restore: { from: "member", host: "cp3" } },
    });
    expect(await asideOn("cp2")).toBe(before);
    special.writeStackFile((stack) => {
      shape(stack);
      restoring({ ...result.withoutQuorum!.restore! })(stack);
    });
    await special.pulumiUp();
    await expectWhole();
  });
});
