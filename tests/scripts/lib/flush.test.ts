import { initConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { FakeCluster } from "../../support/fakeCluster";
import { pkiFiles } from "../../support/files";
import { HostToPrepare } from "../../support/hostToPrepare";
import { HostToTearDown } from "../../support/hostToTearDown";
import { controlPlane, endpoint, JoiningNode, worker } from "../../support/joiningNode";
import { kubeadmCluster } from "../../support/kubeadmCluster";
import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { RunningNode } from "../../support/runningNode";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";
import { WatchedDisk, type Files } from "../../support/watchedDisk";

const state = "/var/lib/kubeadm-ha";
let current: Sandbox;
afterEach(() => current.remove());

function watched<Machine extends Sandbox>(machine: Machine): [Machine, WatchedDisk] {
  current = machine;
  return [machine, new WatchedDisk(machine)];
}

/** The files of kubeadm and the kubelet. */
function nodeFiles(files: Files): Files {
  const pattern = /^\/(etc\/kubernetes|var\/lib\/kubelet)\//;
  return Object.fromEntries(Object.entries(files).filter(([path]) => pattern.test(path)));
}

/** Expects that the node's present files were on the disk before the marker changed, and that all files are on the disk now. */
function expectFlushed(disk: WatchedDisk, marker: string): void {
  const files = disk.files();
  expect(Object.keys(files)).toContain("/var/lib/kubelet/config.yaml");
  expect(nodeFiles(disk.beforeChangeOf(marker))).toEqual(nodeFiles(files));
  expect(disk.flushes().at(-1)).toEqual(files);
}

describe("a step", () => {
  const runStep = (machine: Sandbox, settings = "", main = "echo work >/etc/work"): Outcome =>
    machine.bash(`HOST_NAME=cp1 ${settings}\nmain() { ${main}; }\nrun_step test`);

  it.each([
    ["from its beginning", "", "echo work >/etc/work"],
    ["only later", "WITHOUT_LOCK=yes", "take_lock; echo work >/etc/work"],
  ])("that holds the host's lock %s flushes its work", (_, settings, main) => {
    const [machine, disk] = watched(new Sandbox());
    expect(runStep(machine, settings, main)).toEqual(succeeded);
    expect(disk.flushes()).toEqual([disk.files()]);
  });

  it.each(["WITHOUT_LOCK=yes", "use_lock plan"])("with %s flushes nothing", (settings) => {
    const [machine] = watched(new Sandbox());
    expect(runStep(machine, settings, "true")).toEqual(succeeded);
    expect(machine.calls("sync")).toEqual([]);
  });

  it("flushes each file system of its directories once, and no volume of a pod", () => {
    const [machine] = watched(new Sandbox());
    machine.write("/var/lib/etcd/.folder", "");
    machine.write("/var/lib/kubelet/pods/uid/volumes/nfs/.folder", "");
    // Only etcd's data and the volume have their own devices.
    machine.stub(
      "stat",
      `/usr/bin/stat "$@" | sed -E 's/^[0-9]+/1/; /etcd$/s/^1/2/; /nfs$/s/^1/3/'`,
    );
    expect(runStep(machine)).toEqual(succeeded);
    const flushed = machine.calls("sync").map((call) => call.split(" ").sort());
    expect(flushed).toEqual([["-f", "/var/lib/etcd", "/var/lib/kubelet", "sync"]]);
  });

  it("fails, and writes no marker, if the disk reports an error", () => {
    const [machine] = watched(new Sandbox());
    machine.stub("sync", `[[ $1 != -f ]] || { echo "sync: Input/output error" >&2; exit 1; }`);
    const stderr =
      "cp1: test: the disk has not stored what this step wrote: sync: Input/output error\n" +
      "  fix: check the disk (journalctl -k on this host), then run `pulumi up` again\n";
    expect(runStep(machine)).toEqual({ code: 1, stdout: "", stderr });
    expect(runStep(machine, "", "mark_done $STATE/joined c1")).toMatchObject({ code: 1, stderr });
    expect(machine.has(`${state}/joined`)).toBe(false);
  });
});

it("nothing is flushed for a marker that stays as it is, or for a directory that is missing", () => {
  const [machine] = watched(new Sandbox());
  machine.write(`${state}/joined`, "c1\n");
  const text = "mark_done $STATE/joined c1; end_work $STATE/new-keys; flush_to_disk /missing";
  expect(machine.bash(text)).toEqual(succeeded);
  expect(machine.calls("sync")).toEqual([]);
});

describe("the files of kubeadm and the kubelet are on the disk", () => {
  it("before init writes its markers and the cluster's record", () => {
    const [machine, disk] = watched(new Sandbox());
    new FakeCluster(machine);
    machine.listen("127.0.0.1", 6443);
    machine.stub("systemctl", '[[ $* != "enable kubelet" ]] || touch /etc/kubelet-enabled');
    machine.stub("systemd-run", "mkdir -p /var/lib/etcd/member");
    machine.extendStub("kubectl", `[[ $* != *"${state}/record.yaml"* ]] || touch /etc/recorded`);
    for (const file of pkiFiles) machine.write(`${state}/pki/${file}`, `our ${file}\n`);
    machine.write(`${state}/files/audit.yaml`, "the audit policy\n");
    const outcome = machine.step("init", {
      HOST_NAME: "cp1",
      ADDRESS: "192.168.1.21",
      CLUSTER_ID: "c1",
      ENDPOINT: endpoint,
      SETTINGS: "the settings",
      KUBEADM_CONFIG: initConfiguration(kubeadmCluster(), { name: "cp1", address: "192.168.1.21" }),
      BALANCER: "built",
      EXISTS: "",
      ETCD_TOPOLOGY: "stacked",
    });
    expect(outcome).toEqual(succeeded);
    expectFlushed(disk, `${state}/kubeadm-init-ended`);
    expectFlushed(disk, `${state}/joined`);
    expect(Object.keys(disk.beforeChangeOf("/etc/recorded"))).toContain("/etc/kubelet-enabled");
  });

  it.each([worker, controlPlane])("before a $ROLE counts as joined", (parameters) => {
    const [machine, disk] = watched(new JoiningNode());
    expect(machine.join(parameters).code).toBe(0);
    expectFlushed(disk, `${state}/joined`);
  });

  it("before an update gives up the kubelet's previous settings", () => {
    const [machine, disk] = watched(new RunningNode("w1", "192.168.1.101"));
    machine.write("/cluster/kubelet-config", "maxPods: 200\n");
    const outcome = machine.step("update-worker", {
      HOST_NAME: "w1",
      KUBERNETES_VERSION: "1.37.2",
      KUBELET_ARGUMENTS: "",
      DRAIN_SECONDS: "20",
      CONTAINERD_PACKAGE: "containerd",
      OPEN_FILES: "1048576",
    });
    expect(outcome).toEqual(succeeded);
    expectFlushed(disk, `${state}/former-kubelet`);
  });

  it("before an update gives up the previous manifests, whose copies were on the disk first", () => {
    const [machine, disk] = watched(new RunningControlPlane());
    const manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml";
    const previous = disk.files()[manifest];
    expect(machine.update(argument("scheduler", "v", "4"))).toEqual(succeeded);
    const copy = `${state}/former-manifests/kube-scheduler.yaml`;
    expect(previous).toBeDefined();
    expect(disk.flushes().find((files) => copy in files)?.[manifest]).toBe(previous);
    const files = disk.files();
    expect(files[manifest]).not.toBe(previous);
    expect(disk.beforeChangeOf(`${state}/former-manifests`)[manifest]).toBe(files[manifest]);
    expect(disk.flushes().at(-1)).toEqual(files);
  });
});

it("a preparation flushes each image on containerd's disk before it goes on, and then the rest", () => {
  const [machine, disk] = watched(new HostToPrepare());
  machine.write("/etc/containerd/config.toml", 'root = "/data/containerd"\n');
  machine.write("/data/containerd/.folder", "");
  expect(machine.prepare()).toEqual(succeeded);
  const calls = machine.calls();
  const afterPulls = calls.filter((_, index) => calls[index - 1]?.includes(" images pull "));
  expect(afterPulls).toEqual(Array(4).fill("sync -f /data/containerd"));
  expect(disk.flushes().at(-1)).toEqual(disk.files());
});

it("a teardown's deletions are on the disk before its marker goes", () => {
  const [machine, disk] = watched(new HostToTearDown());
  machine.makeControlPlane();
  expect(Object.keys(nodeFiles(disk.files()))).not.toEqual([]);
  expect(machine.teardown()).toEqual(succeeded);
  expect(nodeFiles(disk.beforeChangeOf(`${state}/marker`))).toEqual({});
  expect(disk.flushes().at(-1)).toEqual(disk.files());
});
