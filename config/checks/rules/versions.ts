// Validation rules that depend on `kubernetes.version`.
import { minor as minorOf } from "semver";

import type { Problem } from "../../common/problem";
import { valueAt } from "../../common/tree";
import { supportedMinors, unknownMinor } from "../../constants/versions";
import { ipvsEnd, usesIpvs } from "../../facts/ipvs";
import type { Settings } from "./rule";

/** Checks that the Kubernetes version is supported, or is the next minor version and allowed by `allowUnknownMinor`. */
export function kubernetesVersionProblems({
  kubernetes: { version, allowUnknownMinor },
}: Settings<"kubernetes">): Problem[] {
  const minor = minorOf(version);
  const { lowest, highest } = supportedMinors;
  if (minor >= lowest && minor <= highest) return [];
  if (minor === unknownMinor && minor === allowUnknownMinor) return [];
  const message =
    minor < lowest
      ? `${version} is not supported; choose a version from 1.${lowest} to 1.${highest}`
      : tooNewMessage(version);
  return [{ path: "kubernetes.version", message }];
}

/** Why a version above the supported ones is refused, and how to go on. */
export function tooNewMessage(version: string): string {
  const refusal = `${version} is newer than this kubeadm-ha, which knows Kubernetes up to 1.${supportedMinors.highest}; update kubeadm-ha (kubeadm-ha/docs/operate/updating.md)`;
  return minorOf(version) === unknownMinor
    ? `${refusal}, or set kubernetes.allowUnknownMinor: ${unknownMinor} to use 1.${unknownMinor} unchecked`
    : `${refusal}, because kubernetes.allowUnknownMinor only reaches 1.${unknownMinor}`;
}

/**
 * Checks that `rollback.from` is one minor version above `kubernetes.version`. The section `rollback` is the user's confirmation of one
 * rollback. This rule makes the user remove it at the next upgrade, so that a forgotten section cannot confirm a later rollback.
 */
export function rollbackProblems({
  kubernetes: { version, rollback },
}: Settings<"kubernetes">): Problem[] {
  if (rollback === undefined || minorOf(rollback.from) === minorOf(version) + 1) return [];
  const message = `a rollback from ${rollback.from} can only go to 1.${minorOf(rollback.from) - 1}, and kubernetes.version is ${version}; lower the version by one minor version, or remove this section to upgrade again`;
  return [{ path: "kubernetes.rollback", message }];
}

/** Refuses kube-proxy's mode `ipvs` with a version in which kube-proxy no longer starts in that mode. */
export function ipvsProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  // Kubernetes first disables the mode, which a feature gate can undo, and removes it some versions later.
  const hasGate = valueAt(kubernetes.kubeProxy, "featureGates.KubeProxyIPVS") === true;
  const firstBrokenMinor = hasGate ? ipvsEnd.removed : ipvsEnd.disabled;
  if (!usesIpvs(kubernetes) || minorOf(kubernetes.version) < firstBrokenMinor) return [];
  const message = `kube-proxy does not start in the mode ipvs from Kubernetes 1.${firstBrokenMinor} on; change to nftables before the upgrade`;
  return [{ path: "kubernetes.kubeProxy.mode", message }];
}
