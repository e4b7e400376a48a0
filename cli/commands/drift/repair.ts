import { shellLine } from "../../shared/terminal/commandFor";
import type { Difference } from "./hostAnswer";

/** containerd's configuration. */
export const containerdFile = "/etc/containerd/config.toml";

/** The host's steps that undo a difference. The step that wrote the baseline does it, and sometimes others must follow. */
export function stepsThatUndo(baseline: string, { kind, name }: Difference): string[] {
  // The node joins again, for which it needs the join credential.
  if (kind === "credential") return [baseline, "certificates", "join"];
  // The preparation only brings these. Nodes get them one after the other.
  if (kind === "file" && name === containerdFile) return [baseline, "update"];
  if (kind === "package" && ["kubelet", "kubectl", "containerd", "containerd.io"].includes(name))
    return [baseline, "update"];
  // No run changes the files of others.
  if (kind === "drop-in" || kind === "manifest") return [];
  // It starts the member at once. Other members may need it for a majority while they restart.
  if (kind === "unit" && name === "etcd") return [baseline, "certificates"];
  // It reports a keepalived that cannot stay up, because it does not hear the others.
  if (kind === "unit" && name === "keepalived") return [baseline, "verify"];
  return [baseline];
}

/** Whether somebody has installed another version of kubeadm, and so may have upgraded the cluster by hand. */
export function isManualUpgrade({ kind, name, found }: Difference): boolean {
  return kind === "package" && name === "kubeadm" && found !== "missing";
}

/** The resources that undo a difference in a run, by their names after the component's. */
export function repairOf(host: string, baseline: string, difference: Difference): string[] {
  const ofHost = stepsThatUndo(baseline, difference).map((step) => `${host}-${step}`);
  // After a manual `kubeadm upgrade`, this check keeps the control planes from going back to an older minor version.
  const isKubeadm = difference.kind === "package" && difference.name === "kubeadm";
  return isKubeadm ? [...ofHost, "check-members"] : ofHost;
}

/** Which stack and which of its clusters a command is for. */
export interface RepairTarget {
  /** As the user has named it, so with its organization. */
  readonly stack: string;
  readonly configFile: string | undefined;
  /** The option `--cluster`, if the user has given it. */
  readonly cluster?: string | undefined;
  readonly component: string;
}

/**
 * The command line that runs these resources' steps again. It has no `--target`, so Pulumi keeps the order of a whole run, with one
 * control plane after the other.
 */
export function repairCommand(
  { stack, configFile, component }: RepairTarget,
  resources: readonly string[],
): string {
  return shellLine([
    "pulumi",
    "up",
    "--stack",
    stack,
    ...(configFile === undefined ? [] : ["--config-file", configFile]),
    ...[...new Set(resources)].flatMap((name) => ["--replace", `**Command::${component}-${name}`]),
  ]);
}
