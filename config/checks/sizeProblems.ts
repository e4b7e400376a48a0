// Checks a stack file against the limits in config/constants/limits.ts.
import type { Objection } from "../common/failure";
import type { Problem } from "../common/problem";
import { limits } from "../constants/limits";
import type { StackFile } from "../sources/stackFile";

const shrinkAdvice =
  "move host keys from `ssh.hostKey` to `ssh.knownHosts`, move the settings that workers share into `pools`, put the manifests of `addons` into files, and shorten `kubernetes.files` and `secretFiles`";

const kibibytes = (bytes: number): string => `${Math.ceil(bytes / 1024)} KiB`;

/** Reports the limits that a stack file exceeds, which stop its further validation. This check is quick for an input of any size. */
export function sizeProblems({ values, bytes = 0 }: StackFile): Problem[] {
  const { workers } = values;
  const problems = Object.keys(values)
    .filter((key) => isDeeperThan(limits.nesting, values[key]))
    .map((path) => ({
      path,
      message: `has more than ${limits.nesting} levels of objects and lists; check its indentation and its aliases`,
    }));
  if (Array.isArray(workers) && workers.length > limits.workers) {
    const message = `has ${workers.length} entries, and at most ${limits.workers} are possible; create several clusters`;
    problems.push({ path: "workers", message });
  }
  // Pulumi passes all settings to the program in one environment variable. Only Linux limits a variable to this size.
  if (process.platform === "linux" && bytes > limits.settingsBytes) {
    const message = `the settings have ${kibibytes(bytes)}, and Pulumi can pass at most ${kibibytes(limits.settingsBytes)} to a program ("argument list too long"); ${shrinkAdvice}`;
    problems.push({ path: "config", message });
  }
  return problems;
}

/** Warnings about a stack file that comes close to a limit. */
export function sizeWarnings({ values: { workers }, bytes = 0 }: StackFile): Objection[] {
  const warnings: Objection[] = [];
  if (bytes > limits.settingsWarningBytes) {
    warnings.push({
      problem: `The settings have ${kibibytes(bytes)}. On Linux, Pulumi fails with "argument list too long" above ${kibibytes(limits.settingsBytes)}.`,
      fix: shrinkAdvice,
    });
  }
  if (Array.isArray(workers) && workers.length > limits.workersWarning) {
    warnings.push({
      problem: `The cluster has ${workers.length} workers. Above ${limits.workersWarning}, runs take very long and need much memory; kubeadm-ha accepts ${limits.workers}.`,
      fix: "create several clusters, or follow the advice in kubeadm-ha/docs/reference/performance.md",
    });
  }
  return warnings;
}

function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(levels - 1, inner));
}
