import type { VirtualMachine } from "../../../lab/vm/machine";
import { eventually } from "../support/eventually";
import {
  awaitKubelet,
  kubectl,
  limits,
  lostFiles,
  resetAfterInit,
  startControlPlane,
  up,
} from "../support/hosts/virtualControlPlane";

jest.setTimeout(2 * 3600 * 1000);

let cp1: VirtualMachine;

beforeAll(async () => {
  cp1 = await startControlPlane();
});

afterAll(() => cp1.stop());

it("has swap enabled, like machines after their installation", async () => {
  expect(await cp1.outputOf("swapon --noheadings --show=NAME")).toBe("/dev/vda2");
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

/** Expects what a node needs after each boot, and that its Node is Ready. */
async function expectNode(): Promise<void> {
  expect(await cp1.outputOf("swapon --noheadings --show=NAME")).toBe("");
  expect(await cp1.outputOf("stat --file-system --format=%T /sys/fs/cgroup")).toBe("cgroup2fs");
  const loaded = await cp1.outputOf("cut -d' ' -f1 /proc/modules");
  expect(loaded.split("\n")).toEqual(expect.arrayContaining(["overlay", "br_netfilter"]));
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
