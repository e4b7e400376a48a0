// Says how to undo a difference that `kubeadm-ha drift` has found on a host: which steps of `pulumi up` must run again, and the command
// line for that. `kubeadm-ha repair` repeats the same steps by itself.
import { shellLine } from "../terminal/commandFor";
import type { Difference } from "./hostAnswer";

/** containerd's configuration. */
export const containerdFile = "/etc/containerd/config.toml";

/**
 * Returns the host's steps that undo a difference, in the order in which they must run.
 *
 * @param baselineStep the step in whose baseline the difference was found, such as `prepare`. That step has set up the changed thing.
 */
export function stepsThatUndo(baselineStep: string, { kind, name }: Difference): string[] {
  // The node has lost the credential with which it talks to the API, so it must join again. `certificates` allows that on a control
  // plane node. A worker needs a new join credential, which only `kubeadm-ha repair` issues.
  if (kind === "credential") return [baselineStep, "certificates", "join"];
  // `prepare` only puts containerd's configuration and these packages on the host. They take effect in `update`, one node after the other.
  if (kind === "file" && name === containerdFile) return [baselineStep, "update"];
  if (kind === "package" && ["kubelet", "kubectl", "containerd", "containerd.io"].includes(name))
    return [baselineStep, "update"];
  // Somebody has added a drop-in file of containerd, or a second manifest for a static pod. No step removes such files.
  if (kind === "drop-in" || kind === "manifest") return [];
  // etcd's service is started early, by the step `certificates`, because other members may need this one for quorum while they restart.
  if (kind === "unit" && name === "etcd") return [baselineStep, "certificates"];
  // keepalived may stop again, if it does not hear the other load balancers. The step `verify` reports that.
  if (kind === "unit" && name === "keepalived") return [baselineStep, "verify"];
  return [baselineStep];
}

/** Whether somebody has installed another version of kubeadm, and so may have upgraded the cluster by hand. */
export function isManualUpgrade({ kind, name, found }: Difference): boolean {
  return kind === "package" && name === "kubeadm" && found !== "missing";
}

/** Returns the Pulumi resources that must run again to undo a difference, such as `w1-prepare`. The names lack the component's prefix. */
export function resourcesThatUndo(
  host: string,
  baselineStep: string,
  difference: Difference,
): string[] {
  const ofHost = stepsThatUndo(baselineStep, difference).map((step) => `${host}-${step}`);
  // Somebody may have run `kubeadm upgrade` by hand. The step `check-members` then keeps the run from downgrading the control plane.
  const isKubeadm = difference.kind === "package" && difference.name === "kubeadm";
  return isKubeadm ? [...ofHost, "check-members"] : ofHost;
}

/** The stack and the cluster that a printed command must select. A Pulumi program may create several clusters in one stack. */
export interface RepairTarget {
  /** The stack's name as the user has given it, perhaps with its organization. */
  readonly stack: string;
  /** The option `--config-file`, if the user has given it. */
  readonly configFile: string | undefined;
  /** The option `--cluster`, if the user has given it. */
  readonly cluster?: string | undefined;
  /** The name of the cluster's Pulumi component, with which the names of all its resources begin. */
  readonly component: string;
}

/**
 * Returns the `pulumi up` command line that runs these resources' steps again. It only uses `--replace`, and not `--target`, so that Pulumi
 * keeps the order of a whole run: one control plane node after the other.
 */
export function repairCommand(
  { stack, configFile, component }: RepairTarget,
  resources: readonly string[],
): string {
  const words = ["pulumi", "up", "--stack", stack];
  if (configFile !== undefined) words.push("--config-file", configFile);
  // `--replace` takes a pattern for URNs, in which `**` stands for the stack, the project and the types of the resource's parents.
  for (const name of new Set(resources)) words.push("--replace", `**Command::${component}-${name}`);
  return shellLine(words);
}
