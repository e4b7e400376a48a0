// Asks a host why one of its parts, such as the kubelet or etcd, does not work. Each answer has a code for the cause. `kubeadm-ha status`
// shows the answer, and `kubeadm-ha repair` acts on it.
import type { Values } from "../../../components/steps/steps";
import { printableLine } from "../../../components/text/printable";
import type { StackHosts } from "../hosts/stackHosts";
import { redactor } from "../secrets/redact";

/** The causes that `kubeadm-ha repair` can fix. */
export type RepairableCode =
  /** A service or a static pod does not work, and its data are not known to be the reason. */
  | "down"
  /** Somebody has stopped a service. */
  | "stopped"
  /** A part's binary is missing or corrupt. */
  | "binary"
  /** The data of containerd, the kubelet or an etcd member are damaged or lost. */
  | "damaged"
  /** The kubelet's certificate, or another file of its join, is missing, damaged or out of date. */
  | "credential"
  /** The certificate of a control plane component is missing, damaged or out of date. */
  | "certificate"
  /** Some etcd members do not count this host's member as a voter. That is a bug of etcd 3.6 (docs/develop/design.md#lost-voters). */
  | "lost-voter"
  /** The same as `lost-voter`, but this host's member is the leader. */
  | "lost-leader"
  /** The cluster has no Node for this host. */
  | "node-missing"
  /** The Node is not Ready, because the pod network has not set it up. */
  | "pod-network";

/** The causes that `kubeadm-ha repair` cannot fix, each with what the user must do. The advice is shown after the finding's own text. */
export const manualFixes = {
  unreachable:
    "start the host, or correct its network; if it is lost, run `kubeadm-ha replace HOST`",
  "not-examined": "look at the host with `kubeadm-ha logs` and `kubeadm-ha ssh`",
  "other-machine":
    "check which machine has this address; if the host was reinstalled, run `kubeadm-ha replace HOST`",
  maintenance: "run `kubeadm-ha maintenance` again",
  // A step, a drill or a reboot is under way on the host.
  busy: "wait until that has ended",
  "disk-missing": "mount it, with `sudo mount -a` on the host",
  "disk-read-only":
    "see `sudo dmesg` on the host; check the disk with fsck, or replace it, and restart the host",
  "disk-full": "make room there, or enlarge the disk; `sudo du -xhd 2` shows what fills it",
  // No host reports this code. `kubeadm-ha status` finds it by comparing the members.
  "slow-disk":
    "move the programs that write much off this disk, or replace it with an SSD; `sudo dmesg` shows its errors",
  clock: "correct the clock that is wrong, with chrony or systemd-timesyncd",
  // A static pod that does not work has two manifests.
  "second-manifest": "move that file out of /etc/kubernetes/manifests, for example to /root",
  expired: "run `pulumi up`, which gives all etcd members new certificates",
  "lacks-etcd": "bring etcd back, or open its port 2379 for this host",
  // A member of an etcd that the user manages accepts connections, but answers no read.
  "existing-member":
    "if the other members have quorum without it, stop that member, so that the API servers leave it; then repair it",
  "no-quorum": "bring back the other etcd members, or restore etcd",
  "other-voter-lost": "run `kubeadm-ha repair` for the host of that voter",
  // The kubelet does not reach the API.
  "cut-off": "check the load balancers, and the routes and firewalls on the way to that address",
  pressure: "free memory or disk space there; the condition ends five minutes after its cause",
} as const;

/** The text and the fix for a host that reports `no-quorum` although the other hosts see that etcd has quorum. */
export const cutOffFromEtcd = {
  text: "this host does not reach the other etcd members, which have quorum",
  fix: "check the routes and firewalls between the etcd members, for the ports 2379 and 2380",
} as const;

/** A part of a host that fails, and why. */
export interface PartFault {
  /** Such as `disk`, `containerd`, `kubelet`, `etcd`, `kube-apiserver` or `haproxy`. */
  readonly part: string;
  readonly code: RepairableCode | keyof typeof manualFixes;
  readonly text: string;
  /** The last error that the part itself has logged, with secrets redacted; `null` if there is none. */
  readonly error: string | null;
}

/** What the step `diagnose` has found. */
export interface Diagnosis {
  /** The root cause comes first, and the parts that depend on it follow. A healthy host has no findings. */
  readonly findings: readonly PartFault[];
  /** The actions that an earlier `kubeadm-ha repair` has begun and not ended; `undefined` unless a repair is unfinished. */
  readonly unfinished: readonly string[] | undefined;
  /** The pods that have files in an `emptyDir` volume, as a map from UID to `namespace/name`. It is empty for a healthy host. */
  readonly emptyDirs: ReadonlyMap<string, string>;
}

/** Whether `kubeadm-ha repair` can fix this cause. */
export function isRepairable(code: PartFault["code"]): code is RepairableCode {
  return !Object.hasOwn(manualFixes, code);
}

/** Runs the step `diagnose` on the host `name`, with `values` as its parameters. It changes nothing. @throws Failure without an answer. */
export async function diagnose(
  hosts: Pick<StackHosts, "run">,
  name: string,
  values: Omit<Values<"diagnose">, "NOW">,
  timeLimit?: AbortSignal,
): Promise<Diagnosis> {
  // The host compares its clock with this time.
  const NOW = String(Math.round(Date.now() / 1000));
  return diagnosisIn(await hosts.run(name, "diagnose", { ...values, NOW }, timeLimit));
}

/** Parses lines of tab-separated fields: `unfinished ACTIONS`, `empty-dir UID POD`, or a finding as `PART CODE TEXT ERROR`. */
function diagnosisIn(printed: string): Diagnosis {
  // A text may come from a log.
  const sanitized = (text: string): string => printableLine(redactor([])(text)).slice(0, 400);
  const findings: PartFault[] = [];
  const emptyDirs = new Map<string, string>();
  let unfinished: string[] | undefined;
  for (const line of printed.split("\n").filter(Boolean)) {
    const [first = "", ...fields] = line.split("\t");
    if (first === "unfinished") {
      const [actions = ""] = fields;
      unfinished = actions.split(" ").filter(Boolean);
    } else if (first === "empty-dir") {
      const [uid = "", pod = ""] = fields;
      emptyDirs.set(uid, printableLine(pod));
    } else {
      const [printedCode = "", text = "", error = ""] = fields;
      const code = printedCode as PartFault["code"];
      findings.push({ part: first, code, text: sanitized(text), error: sanitized(error) || null });
    }
  }
  return { findings, unfinished, emptyDirs };
}

/** Formats a finding as a line, with the part's error below it. */
export function findingLines(host: string, { text, error }: PartFault): string[] {
  return [`${host}: ${text}`, ...(error === null ? [] : [`    ${error}`])];
}
