import { minor as minorOf } from "semver";

import { highestKnownMinor, knownMinors } from "./knownMinors";

/** The lowest and the highest supported Kubernetes minor version. */
export const supportedMinors: Readonly<Record<"lowest" | "highest", number>> = {
  lowest: minorOf(knownMinors[0].newest),
  highest: minorOf(highestKnownMinor.newest),
};

/**
 * By how many minor versions a kubelet may be older than the API servers. Kubernetes' version skew policy has the same limit between a
 * kubelet and its node's kube-proxy, and kubeadm's preflight has it between a kubelet and kubeadm.
 */
export const kubeletSkew = 3;

/** The minor version after the supported ones, which `kubernetes.allowUnknownMinor` can allow. */
export const unknownMinor: number = supportedMinors.highest + 1;

/** kubeadm's configuration API. `v1beta4` exists since 1.31, and 1.36 removed `v1beta3` (kubeadm's release notes). */
export type KubeadmApi = "v1beta3" | "v1beta4";

/** The configuration API for the kubeadm of a Kubernetes version. */
export function kubeadmApi(version: string): KubeadmApi {
  return minorOf(version) < 31 ? "v1beta3" : "v1beta4";
}

/** How long kubeadm's certificates are valid by default, and always with `v1beta3`. */
export const kubeadmValidityHours = 365 * 24;
