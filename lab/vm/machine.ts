import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout } from "node:timers/promises";

import { ensure } from "../build/recipe";
import { ensureSystemPackages } from "../build/systemPackages";
import { Failure } from "../failure";
import { updateKnownHosts } from "../hosts/knownHosts";
import { ensureKeyPair, sshArguments } from "../hosts/ssh";
import type { Progress } from "../output";
import { attempt, start, type Result } from "../process";
import type { Stack, WantedHost } from "../stack";
import { vmImage } from "./image";
import { runInMonitor } from "./monitor";

/** Time limits in seconds. An emulated machine is slow. */
const limits = { boot: 1800, life: 3 * 3600 };

/** A virtual machine with its own kernel, which really boots. */
export interface VirtualMachine {
  /** Runs a command as root. @returns its output. @throws Failure if it fails. */
  outputOf(command: string): Promise<string>;
  /** Restarts it and waits until the stack's user can log in. */
  reboot(): Promise<void>;
  /** The same without a shutdown, as after a power failure: it loses its page cache, and keeps what has reached its disk. */
  reset(): Promise<void>;
  /** Resolves with the reason when it has ended. A panic of its kernel ends it. */
  readonly ended: Promise<string>;
  /** Stops it and deletes its data. */
  stop(): Promise<void>;
}

/**
 * Starts a host of a stack as a virtual machine instead of a container: a Debian 13 with swap, like machines after their installation. It
 * can reach everything that this machine can reach. Only its SSH server can be reached, on the host's port of the loopback address.
 * Its clock is slow, like its processor.
 *
 * Its data are deleted when it ends: by {@link VirtualMachine.stop}, with this process, or after three hours.
 */
export async function startVirtualMachine(
  stack: Stack,
  host: WantedHost,
  report: Progress,
): Promise<VirtualMachine> {
  await ensureSystemPackages(report, ["qemu-system-x86", "fdisk", "e2fsprogs", "mmdebstrap"]);
  const directories = await ensure([vmImage], report);
  const image = directories.get(vmImage.name) ?? "";
  const [type = "", key = ""] = readFileSync(path.join(image, "host-key.pub"), "utf8").split(" ");
  const learnt = [{ port: host.port, key: `${type} ${key}` }];
  updateKnownHosts(stack.knownHosts, learnt, { only: false });
  let panic: string | undefined;
  const log = path.join(path.dirname(stack.knownHosts), `${host.name}.console`);
  // The emulator's port stays open when the kernel is gone, so a connection to the machine would wait forever.
  const endAtPanic = (line: string): void => {
    if (!line.includes("Kernel panic")) return;
    panic = `had a kernel panic: see ${log}`;
    void emulator.stop();
  };
  // The stack's folder may have a longer path than a socket can have.
  const monitor = path.join(mkdtempSync(path.join(tmpdir(), "kubeadm-ha-vm-")), "monitor");
  const emulator = start(
    "timeout",
    [
      String(limits.life),
      "qemu-system-x86_64",
      ...hardware(host, image, await ensureKeyPair(stack), stack.user),
      ...["-monitor", `unix:${monitor},server=on,wait=off`],
    ],
    { log, onLine: endAtPanic },
  );
  let ended: string | undefined;
  const ending = emulator.ended.then((how) => {
    rmSync(path.dirname(monitor), { recursive: true, force: true });
    return (ended = panic ?? how);
  });
  // The SSH handshake takes several seconds.
  const onMachine = (command: string, input = ""): Promise<Result> =>
    attempt("ssh", ["-o", "ConnectTimeout=60", ...sshArguments(stack, host), command], { input });

  /** Waits until it answers with another boot id than before. @returns the boot id. */
  const booted = async (before?: string): Promise<string> => {
    const deadline = Date.now() + limits.boot * 1000;
    for (;;) {
      const { code, stdout, tail } = await onMachine("cat /proc/sys/kernel/random/boot_id");
      if (code === 0 && stdout !== before) return stdout;
      const why = ended ?? (Date.now() > deadline ? `does not answer: ${tail}` : undefined);
      if (why !== undefined) throw new Failure(`${host.name}: the virtual machine ${why}`);
      await setTimeout(1000);
    }
  };

  let boot: string;
  try {
    boot = await booted();
  } catch (error) {
    await emulator.stop();
    throw error;
  }
  return {
    async outputOf(command) {
      const { code, stdout, tail } = await onMachine("sudo bash -s", command);
      if (code === 0) return stdout.trim();
      throw new Failure(`${host.name}: ${command}\nended with ${code}: ${tail}`);
    },
    async reboot() {
      await onMachine("sudo systemctl reboot");
      boot = await booted(boot);
    },
    async reset() {
      await runInMonitor(monitor, "system_reset");
      boot = await booted(boot);
    },
    ended: ending,
    stop: () => emulator.stop(),
  };
}

/** QEMU's arguments. @param publicKey may log in as `user`. */
function hardware(host: WantedHost, image: string, publicKey: string, user: string): string[] {
  const at = (name: string): string => path.join(image, name);
  const network = host.address.replace(/\.\d+$/, ".0/24");
  // systemd writes them at each boot: tmpfiles.d(5), systemd.system-credentials(7).
  const files = [
    `d /home/${user}/.ssh 0700 ${user} ${user}`,
    `f+ /home/${user}/.ssh/authorized_keys 0600 ${user} ${user} - ${publicKey}`,
  ];
  const credential = Buffer.from(`${files.join("\n")}\n`).toString("base64");
  const options = [
    "root=LABEL=root ro console=ttyS0",
    `systemd.hostname=${host.name}`,
    // When this machine is busy its disks appear late, and by default systemd would skip swap after 90 s.
    "systemd.default_device_timeout_sec=1800",
    // The kernel takes the processor for one of 8 GHz, so its clock runs at about a third of the real speed. In real time, Kubernetes'
    // periodic work can use up an emulated machine, and the kubelet then kills an API server that fails its probes.
    "tsc=reliable tsc_early_khz=8000000",
  ];
  return [
    ...["-machine", "q35", "-accel", "tcg", "-cpu", "max", "-smp", "2", "-m", "2560"],
    ...["-display", "none", "-serial", "stdio"],
    ...["-kernel", at("vmlinuz"), "-initrd", at("initrd"), "-append", options.join(" ")],
    ...["-drive", `file=${at("disk.img")},if=virtio,format=raw,cache=unsafe`, "-snapshot"],
    ...["-smbios", `type=11,value=io.systemd.credential.binary:tmpfiles.extra=${credential}`],
    "-netdev",
    `user,id=lan,net=${network},dhcpstart=${host.address},hostfwd=tcp:127.0.0.1:${host.port}-:22`,
    ...["-device", "virtio-net-pci,netdev=lan", "-device", "virtio-rng-pci"],
  ];
}
