import type { VirtualMachine } from "../../../lab/vm/machine";
import { eventually } from "../support/eventually";
import { drift } from "../support/hosts/drift";
import {
  awaitKubelet,
  boot,
  kubectl,
  limits,
  lostFiles,
  prepare,
  resetAfterInit,
  startControlPlane,
  up,
  writeStackFile,
} from "../support/hosts/virtualControlPlane";

jest.setTimeout(2 * 3600 * 1000);

const needs = { kernelModules: ["dm-crypt", "iscsi_tcp"], sysctls: { "vm.swappiness": 17 } };

let cp1: VirtualMachine;

beforeAll(async () => {
  writeStackFile(needs);
  cp1 = await startControlPlane();
});

afterAll(() => cp1.stop());

it("has swap enabled, like machines after their installation", async () => {
  expect(await cp1.outputOf("swapon --noheadings --show=NAME")).toBe("/dev/vda2");
});

// These tests need no cluster, and each runs alone with `-t`. The runs of the first two end before the images, which take minutes here.
describe("a kernel module", () => {
  afterEach(() => writeStackFile(needs));

  it("stops the run if it is unknown", async () => {
    writeStackFile({ kernelModules: ["no_such"] });
    await expect(whileRunning(up())).rejects.toThrow(
      "cp1: prepare-node: the kernel module no_such cannot be loaded",
    );
  });

  it("is loaded at once and after a reboot", async () => {
    expect(await loadedModules()).not.toContain("iscsi_tcp");
    writeStackFile({ ...needs, sysctls: { "vm.no_such": 1 } });
    await expect(whileRunning(up())).rejects.toThrow(
      "cp1: prepare-node: the kernel has no sysctl vm.no_such",
    );
    await expectModules();
    await cp1.reboot();
    await expectModules();
  });

  it("is missed by drift when it was unloaded", async () => {
    await whileRunning(prepare(cp1));
    await cp1.outputOf("rmmod iscsi_tcp");
    const { stdout, stderr } = await drift(boot, ["cp1"]);
    await cp1.outputOf("modprobe iscsi_tcp");
    expect(stdout + stderr).toContain("kernel module iscsi_tcp is not loaded");
    expect(stdout).not.toContain("dm-crypt");
  });
});

it("comes back by itself from a power failure directly after kubeadm init", async () => {
  await whileRunning(resetAfterInit(cp1));
  expect(await lostFiles(cp1)).toEqual([]);
  await whileRunning(awaitKubelet(cp1));
});

it("becomes a control plane with the next run", async () => {
  // Where a machine is this slow, pods may start later than the verification waits for them: the next run goes on from there.
  await whileRunning(eventually(limits.up, () => up()));
  await whileRunning(expectNode());
});

it("stays Ready while a pod without limits takes all memory", async () => {
  const read = (what: string, jsonpath: string): Promise<string> =>
    cp1.outputOf(`${kubectl} get ${what} -o 'jsonpath=${jsonpath}'`);
  const health = async (): Promise<object> => ({
    readySince: await read(
      "node cp1",
      '{.status.conditions[?(@.type=="Ready")].lastTransitionTime}',
    ),
    restarts: await read("pods -n kube-system -l tier=control-plane", "{..restartCount}"),
    services: await cp1.outputOf("systemctl show --property InvocationID kubelet containerd"),
  });
  const before = await health();
  // `tail` keeps a line in memory until it ends.
  const image = await read("daemonset -n kube-flannel kube-flannel-ds", "{..containers[0].image}");
  const pod = `--image=${image} --restart=Never --overrides='{"spec":{"nodeName":"cp1"}}'`;
  await cp1.outputOf(`${kubectl} run glutton ${pod} --command -- tail /dev/zero`);
  await whileRunning(
    eventually(limits.ready, async () => {
      const reason = await read("pod glutton", "{..reason}");
      expect(reason).toMatch(/OOMKilled|Evicted/);
      console.log(`the pod has ended: ${reason}`);
    }),
  );
  await cp1.outputOf(`${kubectl} delete pod glutton`);
  expect(await health()).toEqual(before);
  await whileRunning(expectNode());
});

it("is a Ready node again after a restart", async () => {
  await cp1.reboot();
  await whileRunning(expectNode());
  await up(["--expect-no-changes"]);
});

/** Fails as soon as the machine ends, because the time limits are longer than CI's. */
async function whileRunning(work: Promise<void>): Promise<void> {
  const reason = await Promise.race([work, cp1.ended]);
  if (reason !== undefined) throw new Error(`cp1: the virtual machine ${reason}`);
}

async function loadedModules(): Promise<string[]> {
  return (await cp1.outputOf("cut -d' ' -f1 /proc/modules")).split("\n");
}

async function expectModules(): Promise<void> {
  const wanted = ["overlay", "br_netfilter", "dm_crypt", "iscsi_tcp"];
  expect(await loadedModules()).toEqual(expect.arrayContaining(wanted));
}

/** Expects what a node needs after each boot, and that its Node is Ready. */
async function expectNode(): Promise<void> {
  expect(await cp1.outputOf("swapon --noheadings --show=NAME")).toBe("");
  expect(await cp1.outputOf("stat --file-system --format=%T /sys/fs/cgroup")).toBe("cgroup2fs");
  await expectModules();
  expect(await cp1.outputOf("sysctl -n vm.swappiness")).toBe("17");
  expect(
    await cp1.outputOf("sysctl -n net.ipv4.ip_forward net.bridge.bridge-nf-call-iptables"),
  ).toBe("1\n1");
  const limitsOfInotify = "sysctl -n fs.inotify.max_user_instances fs.inotify.max_user_watches";
  expect(await cp1.outputOf(limitsOfInotify)).toBe("8192\n524288");
  expect(await cp1.outputOf("systemctl is-enabled containerd kubelet")).toBe("enabled\nenabled");
  // systemd keeps restarting a kubelet that fails to start, and the Node remains Ready for a while after its kubelet has ended.
  await awaitKubelet(cp1);
  await eventually(limits.ready, async () => {
    const ready = `${kubectl} wait --for=condition=Ready --timeout=20s node/cp1`;
    expect(await cp1.outputOf(ready)).toContain("condition met");
  });
  expect(await cp1.outputOf("systemctl is-active containerd kubelet")).toBe("active\nactive");
}
