// A cluster whose only control plane node is a virtual machine. The lab's other hosts are containers, which share this machine's kernel:
// they never boot, and cannot lose their page cache.
import {
  controlPlaneRequests,
  gracefulShutdown,
  systemReservation,
} from "../../../../cli/commands/init/reservations";
import type { NodeNeeds } from "../../../../config/schema/nodeNeeds";
import { ensureArtefacts } from "../../../../lab/build/artefacts";
import { currentVersion } from "../../../../lab/build/versions";
import { startMirror } from "../../../../lab/mirror/mirror";
import { lines } from "../../../../lab/output";
import { pulumi } from "../../../../lab/pulumi";
import { finishedResource } from "../../../../lab/pulumiOutput";
import { fullName } from "../../../../lab/resourceNames";
import { hostNamed, readStack } from "../../../../lab/stack";
import { toolchainRecipes } from "../../../../lab/toolchain/environment";
import { startVirtualMachine, type VirtualMachine } from "../../../../lab/vm/machine";
import { eventually } from "../eventually";
import { committed } from "../suite/stackFile";
import { suite } from "../suite/suites";

/** The stack of the virtual machine. */
export const boot = suite("boot");

/** The API's endpoint: a name that leads to the only control plane, because there is no load balancer. */
const endpoint = "api.lab.example";

/** The machine gets the reservations that `init` proposes for its size. */
const size = { memoryMib: 2560, cpus: 2 };

/** Time limits in seconds. An emulated machine is at least ten times slower. */
export const limits = { up: 5400, ready: 1800 } as const;

/** The administrator's kubectl on the machine. */
export const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";

/** Writes the stack file, with this section `nodes`. Modules must be loaded on its machine, and cgroups are version 2, so the lab's exceptions are not needed. */
export function writeStackFile(nodes: NodeNeeds): void {
  boot.writeStackFile(({ config }) => {
    const kubernetes = config["kubeadm-ha:kubernetes"] as { version: string };
    // An emulated machine is too slow to renew a leader's lease in time, and this one has no rival.
    const alone = { extraArgs: [{ name: "leader-elect", value: "false" }] };
    config["kubeadm-ha:kubernetes"] = {
      version: kubernetes.version,
      cluster: { controllerManager: alone, scheduler: alone },
      kubelet: { ...systemReservation(size), ...gracefulShutdown },
      patches: controlPlaneRequests(size, true),
    };
    delete config["kubeadm-ha:containerd"];
    config["kubeadm-ha:loadBalancer"] = { kind: "existing", endpoint };
    config["kubeadm-ha:controlPlanes"].splice(1);
    config["kubeadm-ha:workers"] = [];
    config["kubeadm-ha:nodes"] = nodes;
    // Its network is the emulator's, where nobody answers as pkgs.k8s.io and registry.k8s.io.
    config["kubeadm-ha:mirror"] = committed(suite("external").origin).config["kubeadm-ha:mirror"];
  });
}

/** Boots the machine of the stack file. */
export async function startControlPlane(): Promise<VirtualMachine> {
  await boot.removeHosts();
  const report = lines();
  await startMirror(
    await ensureArtefacts(report, { kubernetes: [currentVersion], further: toolchainRecipes() }),
  );
  const stack = readStack(boot.lab);
  const machine = await startVirtualMachine(stack, hostNamed(stack, "cp1", boot.lab), report);
  await machine.outputOf(`echo '${boot.addressOf("cp1")} ${endpoint}' >> /etc/hosts && sync`);
  return machine;
}

/** Runs `pulumi up`. @throws with Pulumi's output if it fails. */
export async function up(
  flags: readonly string[] = [],
  onLine: (line: string) => void = () => undefined,
): Promise<void> {
  const args = ["up", "--yes", "--skip-preview", "--non-interactive", "--color", "never", ...flags];
  const { code, stdout, stderr } = await pulumi(boot.lab, args, { timeout: limits.up, onLine });
  if (code !== 0) throw new Error(`${stdout}${stderr}`);
}

/** The flags with which a run ends before a step, such as `cp1-update`. */
function endingBefore(step: string): string[] {
  return ["--exclude", `**::${fullName(step)}`, "--exclude-dependents"];
}

/** Runs Pulumi up to the end of the machine's preparation. */
export async function prepare(machine: VirtualMachine): Promise<void> {
  await delayWrites(machine);
  await up(endingBefore("cp1-certificates"));
}

/** A real host can end a step within the 30 seconds for which Linux keeps written files in memory. This machine needs minutes. */
async function delayWrites(machine: VirtualMachine): Promise<void> {
  await machine.outputOf("sysctl vm.dirty_expire_centisecs=360000");
}

/** Resets the machine as soon as Pulumi reports the step `init` as done, and waits for its boot. No later step runs, which could flush. */
export async function resetAfterInit(machine: VirtualMachine): Promise<void> {
  await delayWrites(machine);
  const resets: Promise<void>[] = [];
  await up(endingBefore("check-members"), (line) => {
    if (finishedResource(line)?.name === fullName("init")) resets.push(machine.reset());
  });
  if (resets.length === 0) throw new Error("Pulumi has not reported the step init as done");
  await Promise.all(resets);
}

/** The files of kubeadm, of the kubelet and of the step `init` that are missing or empty. */
export async function lostFiles(machine: VirtualMachine): Promise<string[]> {
  const files = [
    "/etc/kubernetes/{admin,controller-manager,kubelet,scheduler}.conf",
    "/etc/kubernetes/manifests/{etcd,kube-apiserver,kube-controller-manager,kube-scheduler}.yaml",
    "/etc/kubernetes/pki/{ca,apiserver,etcd/server}.{crt,key}",
    "/etc/systemd/system/multi-user.target.wants/kubelet.service",
    "/var/lib/kubelet/{config.yaml,kubeadm-flags.env,pki/kubelet-client-current.pem}",
    "/var/lib/kubeadm-ha/{kubeadm-init-ended,joined}",
  ];
  const lost = await machine.outputOf(
    `for file in ${files.join(" ")}; do [[ -s $file ]] || echo "$file"; done`,
  );
  return lost === "" ? [] : lost.split("\n");
}

/** Waits until the API server answers with a Node that its kubelet has reported since the machine's boot. */
export async function awaitKubelet(machine: VirtualMachine): Promise<void> {
  const bootId = await machine.outputOf("cat /proc/sys/kernel/random/boot_id");
  await eventually(limits.ready, async () => {
    // Each start of kubectl takes an emulated machine seconds, which the static pods need.
    await machine.outputOf("sleep 2; curl -ksSf -m 20 https://127.0.0.1:6443/readyz");
    const reported = await machine.outputOf(
      `${kubectl} get node cp1 -o 'jsonpath={.status.nodeInfo.bootID}'`,
    );
    if (reported !== bootId) throw new Error("cp1: the kubelet has not reported since the boot");
  });
}
