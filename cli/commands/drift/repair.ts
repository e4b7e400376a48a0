import { shellQuote } from "../../../components/text/assignments";
import type { Difference } from "./hostAnswer";

/** containerd's configuration. */
export const containerdFile = "/etc/containerd/config.toml";

/**
 * The resources that undo a difference, by their names after the component's. The step that wrote the baseline does it, and sometimes
 * others must follow.
 */
export function repairOf(host: string, baseline: string, { kind, name }: Difference): string[] {
  const steps = (...more: string[]): string[] =>
    [baseline, ...more].map((step) => `${host}-${step}`);
  // The node joins again, for which it needs the join credential.
  if (kind === "credential") return steps("certificates", "join");
  // The preparation only brings these. Nodes get them one after the other.
  if (kind === "file" && name === containerdFile) return steps("update");
  if (kind === "package" && ["kubelet", "kubectl", "containerd", "containerd.io"].includes(name))
    return steps("update");
  // No run changes the files of others.
  if (kind === "drop-in" || kind === "manifest") return [];
  // After a manual `kubeadm upgrade`, this check keeps the control planes from going back to an older minor version.
  if (kind === "package" && name === "kubeadm") return [...steps(), "check-members"];
  // It starts the member at once. Other members may need it for a majority while they restart.
  if (kind === "unit" && name === "etcd") return steps("certificates");
  // It reports a keepalived that cannot stay up, because it does not hear the others.
  if (kind === "unit" && name === "keepalived") return steps("verify");
  return steps();
}

/** Which stack and which of its clusters a command is for. */
export interface RepairTarget {
  /** As the user has named it, so with its organization. */
  readonly stack: string;
  readonly configFile: string | undefined;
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
  const words = [
    ...["pulumi", "up", "--stack", stack],
    ...(configFile === undefined ? [] : ["--config-file", configFile]),
    ...[...new Set(resources)].flatMap((name) => ["--replace", `**Command::${component}-${name}`]),
  ];
  return words.map((word) => (/^[\w./-]+$/.test(word) ? word : shellQuote(word))).join(" ");
}
