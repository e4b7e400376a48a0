import { Adoption } from "../support/adoption/adoption";
import { awaitApiServers, buildByHand } from "../support/adoption/byHand";
import { nodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { killDuringUp } from "../support/faults/interruption";
import { wipe } from "../support/faults/machines";
import { differences, notAllowed, type Allowed } from "../support/hosts/hostDifferences";
import { takeSnapshots, type Snapshots } from "../support/hosts/hostSnapshot";
import { deploy, write, written } from "../support/restore/workload";
import { suite } from "../support/suite/suites";
import { expectUpgraded, kubernetesVersion } from "../support/upgrade";
import { startWriter } from "../support/writes/writer";

const cluster = suite("special");
const adoption = new Adoption(cluster);
const { stack } = adoption;

const controlPlanes = ["cp1", "cp2", "cp3"];
const hosts = ["lb", ...controlPlanes, "w1"];
const flagOfAll = "--event-ttl=2h";
const flagOfCp2 = "--max-requests-inflight=555";

/** What a running cluster changes by itself, and what any login does. */
const ofTheCluster: readonly Allowed[] = [
  { line: /(?!file ).*/, why: "processes, mounts and rules are no files" },
  { line: /file \/var\/log\/(pods|containers)\/.*/, why: "the logs of containers" },
  { line: /file \/(run|var\/lib)\/containerd\/.*/, why: "containerd's own data" },
  {
    line: /file \/var\/lib\/(kubelet\/pods|etcd\/member)\/.*/,
    why: "the data of pods and of etcd",
  },
  { line: /file \/run\/sudo(\/\S+)? appeared.*/, why: "sudo's own folder, in memory" },
];

/** The lab's stack file with this version of Kubernetes, and with one worker. */
function writeStackFile(version: string): void {
  cluster.writeStackFile((stack) => {
    kubernetesVersion(version)(stack);
    stack.config["kubeadm-ha:workers"].splice(1);
  });
}

/** Edits the API servers' manifests, and the settings of one kubelet. */
async function editByHand(): Promise<void> {
  const edits = controlPlanes.map((name) => {
    const lines = [flagOfAll, ...(name === "cp2" ? [flagOfCp2] : [])].map(
      (flag) => `\\n    - ${flag}`,
    );
    const file = "/etc/kubernetes/manifests/kube-apiserver.yaml";
    return cluster.outputOf(
      name,
      `sed 's/^    - kube-apiserver$/&${lines.join("")}/' ${file} >/root/edited && mv /root/edited ${file}`,
    );
  });
  const kubelet = "echo 'maxPods: 77' >>/var/lib/kubelet/config.yaml && systemctl restart kubelet";
  await Promise.all([...edits, cluster.outputOf("w1", kubelet)]);
  await eventually(240, async () => {
    await expectEdits();
    await awaitApiServers(cluster);
    await cluster.kubectl("wait --for=condition=Ready --timeout=5s -A pods,nodes --all");
  });
}

async function expectEdits(): Promise<void> {
  for (const name of controlPlanes) {
    const running = await cluster.outputOf(name, "ps -o args= -C kube-apiserver");
    expect([name, running.includes(flagOfAll), running.includes(flagOfCp2)]).toEqual([
      name,
      true,
      name === "cp2",
    ]);
  }
  const capacities = "get nodes cp1 w1 -o jsonpath='{.items[*].status.capacity.pods}'";
  expect(await cluster.kubectl(capacities)).toBe("110 77");
}

/** The containers of the Deployment and of the pod network, whose ids are new after a restart. */
function workloads(): Promise<string> {
  return cluster.kubectl(
    `get pods -A -l 'app in (web, flannel)' -o 'jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[*].containerID}{"\\n"}{end}'`,
  );
}

const old = { kubeconfig: "", accountToken: "", joinToken: "", workloads: "" };
let files: Snapshots;

beforeAll(async () => {
  writeStackFile("1.30.3");
  await cluster.freshHosts();
  await Promise.all([buildByHand(cluster), adoption.project.install()]);
  await deploy(cluster, "web");
  await editByHand();
  old.kubeconfig = await cluster.outputOf("cp1", "cat /home/admin/.kube/config");
  old.accountToken = await cluster.kubectl("create token default --duration=2h");
  old.joinToken = await cluster.outputOf("cp1", "kubeadm token create");
  old.workloads = await workloads();
  files = await takeSnapshots(cluster, hosts);
});

afterAll(() => adoption.remove());

describe("kubeadm-ha adopt", () => {
  it("describes the cluster with its edits, and says what will restart", async () => {
    const { code, stdout, stderr } = await adoption.adopt();
    console.log(`${stdout}${stderr}`);
    expect(code).toBe(0);
    const text = adoption.stackFile();
    console.log(text.replace(/(secure: ).*/g, "$1…"));
    for (const edit of [/event-ttl/, /max-requests-inflight/, /maxPods: 77/])
      expect(text).toMatch(edit);
    expect(text).not.toContain("PRIVATE KEY");
    expect(stdout).toContain("kube-apiserver");
    expect(stdout).not.toContain("not checked");
  });

  it("and a preview leave the files on all hosts as they were", async () => {
    await stack.pulumiPreview();
    const now = await takeSnapshots(cluster, hosts);
    const lines = hosts.flatMap((name) => differences(name, files.get(name)!, now.get(name)!));
    expect(notAllowed(lines, ofTheCluster)).toEqual([]);
  });
});

describe("the takeover", () => {
  it("is killed in the middle, cannot be destroyed, and is finished by the next run while a client writes", async () => {
    const writer = await startWriter(cluster, { on: "w1", kubeconfig: old.kubeconfig });
    const line = "update-control-plane: restarting with new settings";
    await killDuringUp(stack, { on: "cp2", line, resource: "cp2-update" });
    expect(await stack.failingDestroy()).toContain("protected");
    const { seconds } = await stack.pulumiUp();
    await writer.steady(Date.now());
    const { lost, acknowledged, attempted, gap } = await writer.stop();
    console.log(
      `the second run: ${seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} of ${attempted} acknowledged, ${lost.length} lost`,
    );
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
  });

  it("has restarted no workload, kept the edits, and taken a backup first", async () => {
    expect(await workloads()).toBe(old.workloads);
    await expectEdits();
    const kept = await cluster.outputOf("cp1", "ls /var/lib/kubeadm-ha/before-adoption");
    expect(kept.split("\n")).toEqual(["configuration.tar", "etcd.db"]);
  });

  it("leaves old tokens valid", async () => {
    const whoIs = (token: string): Promise<string> =>
      cluster.outputOf(
        "w1",
        `kubectl --kubeconfig /dev/null --server https://${cluster.addressOf("lb")}:6443 --certificate-authority /etc/kubernetes/pki/ca.crt \
          --token "$(cat)" auth whoami -o jsonpath='{.status.userInfo.username}'`,
        token,
      );
    expect(await whoIs(old.accountToken)).toBe("system:serviceaccount:default:default");
    expect(await whoIs(old.joinToken)).toMatch(/^system:bootstrap:/);
  });

  it("leaves nothing to do", async () => {
    await stack.pulumiPreview(["--expect-no-changes"]);
    await adoption.expectContent();
  });
});

describe("the adopted cluster", () => {
  it("is upgraded to the next minor version", async () => {
    await adoption.config("set", "--path", "kubernetes.version", "1.31.4");
    // The lab's mirror must serve that version.
    writeStackFile("1.31.4");
    await cluster.addHosts();
    await stack.pulumiUp();
    await expectUpgraded(cluster, "1.31.4");
    await expectEdits();
  });

  it("gets a control plane back that was reinstalled, with its own setting", async () => {
    const before = (await nodes(cluster)).get("cp2")?.uid;
    await wipe(cluster, "cp2");
    const hostKey = await cluster.outputOf(
      "cp2",
      "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub",
    );
    await adoption.config("set", "--path", "--plaintext", "controlPlanes[1].ssh.hostKey", hostKey);
    await stack.pulumiUp();
    expect(await stack.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    expect((await nodes(cluster)).get("cp2")?.uid).not.toBe(before);
    await expectEdits();
  });

  it("is restored from the snapshot of before the takeover, without the section adopt", async () => {
    await write(cluster, "later");
    await adoption.config("rm", "adopt");
    const restore = {
      from: "/var/lib/kubeadm-ha/before-adoption/etcd.db",
      reason: "a test",
      evenIfHealthy: "true",
    };
    const values = Object.entries(restore).flatMap(([key, value]) => [
      "--plaintext",
      `restore.${key}=${value}`,
    ]);
    await adoption.config("set-all", "--path", ...values);
    await stack.pulumiUp();
    expect(await written(cluster)).toEqual([]);
    await expectUpgraded(cluster, "1.31.4");
  });
});
