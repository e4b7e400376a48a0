import type { Drift } from "../../../cli/commands/drift/findDrift";
import { clusterStatus } from "../../../lab/pulumi";
import { reboot } from "../support/faults/machines";
import { hostIn, repair } from "../support/faults/repair";
import { drift, driftOf, expectNoDrift, runRepair } from "../support/hosts/drift";
import { changedBetween, footprintOf } from "../support/hosts/footprint";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const hosts = ["lb", "cp1", "w1"];

const haproxy = "/etc/haproxy/haproxy.cfg";
const scheduler = "/etc/kubernetes/manifests/kube-scheduler.yaml";
const kubelet = "/var/lib/kubelet/config.yaml";

function listed({ hosts }: Drift): string[] {
  return hosts
    .flatMap(({ name: host, differences }) =>
      differences.map(({ kind, name, found }) => `${host} ${kind} ${name} ${found}`),
    )
    .sort();
}

beforeAll(() => pair.ensureCluster());

it("finds nothing after a run", () => expectNoDrift(pair, hosts));

describe("after manual changes", () => {
  let printed: string;
  const edited = (): Promise<string[]> =>
    Promise.all([
      pair.outputOf("lb", `cat ${haproxy}`),
      pair.outputOf("cp1", `cat ${scheduler}; systemctl is-active kubeadm-ha-backup.timer || true`),
      pair.outputOf("w1", `cat ${kubelet}; sysctl net.ipv4.ip_forward`),
    ]);
  let original: string[];

  beforeAll(async () => {
    original = await edited();
    await pair.outputOf(
      "lb",
      `echo '# by hand' >>${haproxy}; echo '# stats auth admin:hunter2' >>${haproxy}; systemctl reload haproxy`,
    );
    await pair.outputOf(
      "cp1",
      `sed 's/^    - kube-scheduler$/&\\n    - --v=4/' ${scheduler} >/run/edited && cat /run/edited >${scheduler}
      systemctl stop kubeadm-ha-backup.timer`,
    );
    await pair.outputOf(
      "w1",
      `echo 'maxPods: 77' >>${kubelet}; systemctl restart kubelet; sysctl -w net.ipv4.ip_forward=0`,
    );
  });

  it("finds each of them, and changes nothing", async () => {
    // The kubelets are still reporting the restarts.
    const onHosts = (all: readonly string[]): string[] =>
      all.filter((one) => !/^cluster /.test(one));
    const before = await Promise.all([footprintOf(pair, hosts), edited()]);
    const result = await drift(pair);
    const found = await driftOf(pair);
    printed = result.stdout;
    console.log(printed);
    expect(onHosts(changedBetween(before[0], await footprintOf(pair, hosts)))).toEqual([]);
    expect(await edited()).toEqual(before[1]);
    expect([result.code, found.code, found.state]).toEqual([1, 1, "drifted"]);
    expect(listed(found)).toEqual([
      `cp1 file ${scheduler} changed`,
      "cp1 unit kubeadm-ha-backup.timer inactive",
      `lb file ${haproxy} changed`,
      `w1 file ${kubelet} changed`,
      "w1 sysctl net.ipv4.ip_forward 0",
    ]);
    for (const line of ["+# by hand", "+    - --v=4", "+maxPods: 77"])
      expect(printed).toContain(line);
    expect(printed + JSON.stringify(found)).not.toContain("hunter2");
  });

  it("finds nothing after the printed commands", async () => {
    const commands = printed.match(/kubeadm-ha repair .*/g) ?? [];
    expect(commands.map(hostIn)).toEqual(["lb", "cp1", "w1"]);
    for (const command of commands) {
      expect(await repair(pair, [hostIn(command), "--yes"])).toMatchObject({ failure: null });
    }
    await expectNoDrift(pair, hosts);
    expect(await edited()).toEqual(original);
    // The running kubelet has its settings back, too.
    expect(await pair.kubectl("get node w1 -o jsonpath={.status.capacity.pods}")).toBe("110");
  });
});

it("the printed command also repairs deleted files, keys, packages and services, while the API is down", async () => {
  await pair.outputOf("lb", `chmod 666 ${haproxy}; systemctl disable --now haproxy`);
  await pair.outputOf(
    "cp1",
    `rm /etc/kubernetes/manifests/kube-apiserver.yaml; chmod 644 /etc/kubernetes/pki/ca.key
    echo >>/var/lib/kubeadm-ha/pki/sa.key; apt-mark unhold kubelet`,
  );
  await pair.outputOf(
    "w1",
    `systemctl mask --now kubelet; rm ${kubelet}; echo '# by hand' >>/etc/containerd/config.toml
    dpkg --remove --force-hold kubectl`,
  );
  const found = await driftOf(pair);
  expect([found.code, found.objects?.state]).toEqual([2, "incomplete"]);
  expect(listed(found)).toEqual([
    "cp1 file /etc/kubernetes/manifests/kube-apiserver.yaml missing",
    "cp1 file /etc/kubernetes/pki/sa.key changed",
    "cp1 file /var/lib/kubeadm-ha/pki/sa.key changed",
    "cp1 hold kubelet not held",
    "cp1 mode /etc/kubernetes/pki/ca.key 644 root:root",
    `lb mode ${haproxy} 666 root:root`,
    "lb unit haproxy disabled",
    "lb unit haproxy inactive",
    "w1 file /etc/containerd/config.toml changed",
    `w1 file ${kubelet} missing`,
    "w1 hold kubectl not held",
    "w1 package kubectl missing",
    "w1 unit kubelet inactive",
    "w1 unit kubelet masked",
  ]);
  expect(JSON.stringify(found)).not.toContain("PRIVATE KEY");
  await runRepair(pair, found.repair ?? "");
  await expectNoDrift(pair, hosts);
});

it("finds nothing after a reboot of all hosts", async () => {
  await reboot(pair, hosts);
  const { code, stdout } = await clusterStatus(pair.lab, ["--wait", "4m"]);
  expect([code, stdout]).toEqual([0, expect.stringContaining(" is healthy ")]);
  await expectNoDrift(pair, hosts);
});
