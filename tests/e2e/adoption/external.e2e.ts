import { writeFileSync } from "node:fs";
import path from "node:path";

import { externalEtcdFiles } from "../../../config/facts/topology";
import { Adoption } from "../support/adoption/adoption";
import { buildByHand } from "../support/adoption/byHand";
import { EtcdByHand } from "../support/adoption/etcdByHand";
import { clientUrlOf, etcdServersOf, membersIn } from "../support/cluster/etcd";
import { eventually } from "../support/eventually";
import { disturbUp } from "../support/faults/disturbedRun";
import { suite } from "../support/suite/suites";
import { cutPower, kubernetesVersion } from "../support/upgrade";
import { startWriter, type Writer } from "../support/writes/writer";

const version = "3.5.37";
const cluster = suite("specialExternal");
const etcd = new EtcdByHand(cluster, version);
const adoption = new Adoption(cluster);
const { stack } = adoption;

const members = ["etcd1", "etcd2", "etcd3"];
const controlPlanes = ["cp1", "cp2"];
const sumsUrl = `https://github.com/etcd-io/etcd/releases/download/v${version}/SHA256SUMS`;

const memberIds = async (): Promise<string[]> =>
  membersIn(await etcd.etcdctl("member list")).map(({ id }) => id);

const onMembers = (command: string): Promise<string[]> =>
  Promise.all(members.map((name) => cluster.outputOf(name, command)));

/** The files that the takeover may touch, with their modes and owners. */
const usersFiles = (): Promise<string[]> =>
  onMembers(`find /etc/etcd /etc/store /etc/systemd/system /usr/local/bin ! -type d \
    -printf '%p %m %u %l ' -exec sh -c 'test -L "$0" && echo || sha256sum <"$0"' {} ';' 2>/dev/null | sort`);

/** Adds the members' logs to the error of a run. */
async function withLogs<T>(run: Promise<T>): Promise<T> {
  return run.catch(async (error: unknown) => {
    const logs = await onMembers(
      "tail -n 30 /var/log/kubeadm-ha/{join,take-over}-etcd.log 2>&1; journalctl -n 25 -u etcd -u store | cut -c 1-300",
    );
    throw new Error(`${String(error)}\n${logs.join("\n\n")}`);
  });
}

const before = { ids: [] as string[], files: [] as string[] };
let writer: Writer;

beforeAll(async () => {
  cluster.writeStackFile((file) => {
    const { config } = file;
    kubernetesVersion("1.30.3")(file);
    config["kubeadm-ha:loadBalancer"].hosts?.splice(1);
    delete config["kubeadm-ha:loadBalancer"]["virtualIp"];
    config["kubeadm-ha:workers"] = [];
    // Without a mirror the hosts have the lab's stand-in for the internet.
    delete config["kubeadm-ha:mirror"];
  });
  await cluster.freshHosts();
  const installed = Promise.all([etcd.install(), ...controlPlanes.map((name) => etcd.admit(name))]);
  await Promise.all([
    installed,
    buildByHand(cluster, {
      cluster: { etcd: { external: { endpoints: etcd.endpoints, ...externalEtcdFiles } } },
      beforeInit: async () => void (await installed),
    }),
    adoption.project.install(),
  ]);
  before.ids = await memberIds();
  before.files = await usersFiles();
});

afterAll(() => adoption.remove());

describe("kubeadm-ha adopt", () => {
  it("asks for the checksums of etcd's release", async () => {
    const { code, stdout, stderr } = await adoption.adopt();
    console.log(`${stdout}${stderr}`);
    expect(code).toBe(1);
    expect(stdout).toContain(`${sumsUrl}\`, and add --set etcd.checksumsFile=`);
  });

  it("describes the members as they run, and changes nothing", async () => {
    const sums = await cluster.outputOf("etcd1", `curl -fsSL ${sumsUrl}`);
    writeFileSync(path.join(adoption.project.folder, "sums"), sums);
    const { code, stdout, stderr } = await adoption.adopt("--set", "etcd.checksumsFile=sums");
    expect([code, code === 0 ? "" : `${stdout}${stderr}`]).toEqual([0, ""]);
    const text = adoption.stackFile();
    console.log(text.replace(/(secure: ).*/g, "$1…"));
    const expected = [`version: ${version}`, "quotaMib: 2048", "electionTimeoutMs: 2500"];
    for (const line of [...expected, "ETCD_MAX_REQUEST_BYTES=2000000"])
      expect(text).toContain(line);
    expect(stdout).toContain("etcd2: the member ETCD2 gets this name");
    expect(await usersFiles()).toEqual(before.files);
  });
});

describe("the takeover, while a client writes,", () => {
  it("returns to the user's service if ours does not work", async () => {
    const kubeconfig = await cluster.outputOf("cp1", "cat /home/admin/.kube/config");
    writer = await startWriter(cluster, { on: "cp1", kubeconfig });
    await adoption.config("set", "--path", "etcd.service.ExecStartPre", "/bin/false");
    const output = await stack.failingUp();
    await adoption.config("rm", "--path", "etcd.service.ExecStartPre");
    expect(output).toContain("this member runs as your etcd.service again");
    expect(await usersFiles()).toEqual(before.files);
  });

  it("is finished by the next run after a power cut between the two services", async () => {
    // Holds the step where the data have moved and both units are masked.
    const hold = "/usr/local/sbin/chown";
    const script = `#!/bin/sh\ncase "$*" in *etcd:etcd*) touch /run/held; sleep 300 ;; esac\nexec /bin/chown "$@"\n`;
    await cluster.outputOf("etcd2", `install /dev/stdin ${hold}`, script);
    const { code } = await withLogs(
      disturbUp(
        stack,
        () => cluster.outputOf("etcd2", "test -e /run/held"),
        () => cutPower(cluster, "etcd2"),
      ),
    );
    await cluster.outputOf("etcd2", `rm ${hold}`);
    expect(code).not.toBe(0);
    const { seconds } = await withLogs(stack.pulumiUp());
    await writer.steady(Date.now());
    const { lost, acknowledged, attempted, gap } = await writer.stop();
    console.log(
      `the last run: ${seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} of ${attempted} acknowledged, ${lost.length} lost`,
    );
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
  });
});

describe("afterwards", () => {
  it("the same members run as our service, also for the former clients", async () => {
    expect(await memberIds()).toEqual(before.ids);
    expect(membersIn(await etcd.etcdctl("member list")).map(({ name }) => name)).toEqual(members);
    const running = await onMembers("ps -o user=,args= -C etcd | xargs");
    expect(running).toEqual(members.map(() => `etcd /opt/etcd/v${version}/etcd`));
    const urls = members.map((name) => clientUrlOf(cluster, name));
    for (const name of controlPlanes) expect(await etcdServersOf(cluster, name)).toEqual(urls);
  });

  it("the originals and a snapshot are kept", async () => {
    const folder = "/var/lib/kubeadm-ha/before-adoption";
    await cluster.outputOf("etcd1", `etcdutl snapshot status ${folder}/etcd.db`);
    const unit = await cluster.outputOf(
      "etcd2",
      `cat ${folder}/etcd/files/etc/systemd/system/store.service`,
    );
    expect(unit).toContain("User=store");
  });

  it("nothing is left to do, and a backup works", async () => {
    await stack.pulumiPreview(["--expect-no-changes"]);
    await adoption.expectContent();
    const { code, stdout, stderr } = await adoption.kubeadmHa("backup");
    expect([code, `${stdout}${stderr}`]).toEqual([0, expect.stringMatching(/-etcd\d-r\d+\.db/)]);
  });

  it("a host that had another unit starts only ours", async () => {
    await cutPower(cluster, "etcd2");
    await eventually(60, async () => {
      const { stdout } = await cluster.onHost("etcd2", "systemctl is-active etcd store");
      expect(stdout).toBe("active\ninactive\n");
    });
  });
});
