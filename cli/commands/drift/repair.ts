// Says how to undo a difference that `kubeadm-ha drift` has found on a host: which steps of `pulumi up` must run again, and the command
// line for that. `kubeadm-ha repair` repeats the same steps by itself.
import { shellLine } from "../../shared/terminal/commandFor";
import type { Difference } from "./hostAnswer";

/** containerd's configuration. */
export const containerdFile = "/etc/containerd/config.toml";

/** Returns the host's steps that undo a difference. @param baselineStep the step that set the changed thing up, and so comes first. */
export function stepsThatUndo(baselineStep: string, { kind, name }: Difference): string[] {
  // The node's own credential is missing, so the node joins again. The step `certificates` brings the join credential for that.
  if (kind === "credential") return [baselineStep, "certificates", "join"];
  // The step `prepare` only puts containerd's configuration and these packages on the host. The step `update` makes the nodes use them, one
  // node after the other.
  if (kind === "file" && name === containerdFile) return [baselineStep, "update"];
  if (kind === "package" && ["kubelet", "kubectl", "containerd", "containerd.io"].includes(name))
    return [baselineStep, "update"];
  // These are files that somebody has added, a drop-in of containerd or a second static pod manifest. No run changes such files.
  if (kind === "drop-in" || kind === "manifest") return [];
  // The step `certificates` starts the member at once. Other members may need it for quorum while they restart.
  if (kind === "unit" && name === "etcd") return [baselineStep, "certificates"];
  // The step `verify` reports a keepalived that cannot stay up because it does not hear the other load balancers.
  if (kind === "unit" && name === "keepalived") return [baselineStep, "verify"];
  return [baselineStep];
}

/** Whether somebody has installed another version of kubeadm, and so may have upgraded the cluster by hand. */
export function isManualUpgrade({ kind, name, found }: Difference): boolean {
  return kind === "package" && name === "kubeadm" && found !== "missing";
}

/** Returns the resources that undo a difference in a run. Their names are without the component's name in front. */
export function resourcesThatUndo(
  host: string,
  baselineStep: string,
  difference: Difference,
): string[] {
  const ofHost = stepsThatUndo(baselineStep, difference).map((step) => `${host}-${step}`);
  // After a manual `kubeadm upgrade`, `check-members` keeps the control plane from going back to an older minor version.
  const isKubeadm = difference.kind === "package" && difference.name === "kubeadm";
  return isKubeadm ? [...ofHost, "check-members"] : ofHost;
}

/** Which stack and which of its clusters a command is for. */
export interface RepairTarget {
  /** The stack's name as the user has given it, perhaps with its organization. */
  readonly stack: string;
  readonly configFile: string | undefined;
  /** The option `--cluster`, if the user has given it. */
  readonly cluster?: string | undefined;
  /** The name of the cluster's Pulumi component, with which the names of all its resources begin. */
  readonly component: string;
}

/**
 * Returns the command line that runs these resources' steps again. It has no `--target`, so Pulumi keeps the order of a whole run, with
 * one control plane node after the other.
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
