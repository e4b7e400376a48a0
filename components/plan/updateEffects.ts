// Works out what a node's new settings mean for its pods. Either the node must be drained, or its kubelet is only restarted. A restarted
// kubelet checks the running pods against its limits again, such as `maxPods`, and ends those that no longer fit. So changed limits are
// returned, with which the node's pods can be checked before the restart.
import { isDeepStrictEqual } from "node:util";

import type { Tree } from "../../config/common/tree";
import type { NodeUpdate } from "../state/state";
import { kubeletSettings } from "./nodeSettings";

/** The settings of a KubeletConfiguration that decide which pods the kubelet admits. `limitSettings` lists them. */
export interface KubeletLimits {
  readonly [setting: string]: unknown;
  /** The entries of `allowedUnsafeSysctls` that the kubelet has now, and will no longer have. */
  readonly droppedSysctls: readonly string[];
}

/** Whether an update needs a drained node, and which pods its kubelet will admit. */
export interface UpdateEffects {
  readonly kind: "restart" | "drain";
  /** The kubelet's new limits. They are only set if they change. */
  readonly kubelet?: KubeletLimits;
}

const reservations = ["kubeReserved", "systemReserved", "reservedSystemCPUs"];
const limitSettings = [
  ...reservations,
  "maxPods",
  "podsPerCore",
  "evictionHard",
  "allowedUnsafeSysctls",
];

/** Matches the kubelet's command-line arguments that override `limitSettings`, or the policies of its CPU and memory managers. */
const limitingArguments =
  /--(max-pods|pods-per-core|(kube|system)-reserved|reserved-(cpus|memory)|eviction-hard|allowed-unsafe-sysctls|(cpu|memory)-manager-policy)=\S*/g;

/** Compares the parameters of a node's last step `update` with those of its next one. */
export function updateEffects(before: NodeUpdate, after: NodeUpdate): UpdateEffects {
  // Replacing containerd's package needs a drain. If an earlier release has not recorded the package, it counts as unchanged.
  const { CONTAINERD_PACKAGE: previousPackage = after.CONTAINERD_PACKAGE } = before;
  const drains = previousPackage !== after.CONTAINERD_PACKAGE || kubeletNeedsDrain(before, after);
  if (drains) return { kind: "drain" };
  const oldSettings = kubeletSettings(before);
  const newSettings = kubeletSettings(after);
  if (!differ(oldSettings, newSettings, limitSettings)) return { kind: "restart" };
  const sysctlsIn = ({ allowedUnsafeSysctls: names }: Tree): string[] =>
    Array.isArray(names) ? names.map(String) : [];
  const droppedSysctls = sysctlsIn(oldSettings).filter(
    (name) => !sysctlsIn(newSettings).includes(name),
  );
  const kubelet = {
    ...Object.fromEntries(limitSettings.map((key) => [key, newSettings[key]])),
    droppedSysctls,
  };
  return { kind: "restart", kubelet };
}

/**
 * Whether the kubelet's new settings need a drained node. There are two cases:
 *
 * - The CPU or memory manager would refuse its checkpoint, the file in which it records what it has assigned to pods. That happens when its
 *   policy changes to or from `static`, or when the reservations change under that policy.
 * - The kubelet's command line has `limitingArguments`, and either these arguments or the `limitSettings` change. The check of the pods
 *   before a restart only reads the KubeletConfiguration, so it could not predict which pods the kubelet would reject.
 */
export function kubeletNeedsDrain(before: NodeUpdate, after: NodeUpdate): boolean {
  const oldSettings = kubeletSettings(before);
  const newSettings = kubeletSettings(after);
  // The CPU manager spells the policy `static`, and the memory manager `Static`.
  const isStatic = (settings: Tree, policy: string): boolean =>
    /^static$/i.test(String(settings[policy]));
  // `policy` is the name of a manager's setting. `settings` names the reservations on which that manager's checkpoint depends.
  const refusesCheckpoint = (policy: string, settings: readonly string[]): boolean =>
    isStatic(oldSettings, policy) !== isStatic(newSettings, policy) ||
    (isStatic(newSettings, policy) && differ(oldSettings, newSettings, settings));
  const limitingArgumentsIn = ({ KUBELET_ARGUMENTS: line = "" }: NodeUpdate): string =>
    (line.match(limitingArguments) ?? []).sort().join(" ");
  const changesArguments = limitingArgumentsIn(before) !== limitingArgumentsIn(after);
  const mixesArgumentsAndNewLimits =
    limitingArgumentsIn(after) !== "" && differ(oldSettings, newSettings, limitSettings);
  return (
    refusesCheckpoint("cpuManagerPolicy", reservations) ||
    refusesCheckpoint("memoryManagerPolicy", ["reservedMemory"]) ||
    changesArguments ||
    mixesArgumentsAndNewLimits
  );
}

function differ(oldSettings: Tree, newSettings: Tree, keys: readonly string[]): boolean {
  return keys.some((key) => !isDeepStrictEqual(oldSettings[key], newSettings[key]));
}
