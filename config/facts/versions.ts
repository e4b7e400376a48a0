import { minor as minorOf } from "semver";

/**
 * The lowest and the highest supported Kubernetes minor version. Kubernetes 1.38 needs containerd 2.0 or later, because its kubelet
 * uses the CRI call RuntimeConfig: before 1.38 is supported, prepare-node must refuse older versions.
 */
export const supportedMinors = { lowest: 30, highest: 37 } as const;

/** kubeadm's configuration API. `v1beta4` exists since 1.31, and 1.36 removed `v1beta3` (kubeadm's release notes). */
export type KubeadmApi = "v1beta3" | "v1beta4";

/** The configuration API for the kubeadm of a Kubernetes version. */
export function kubeadmApi(version: string): KubeadmApi {
  return minorOf(version) < 31 ? "v1beta3" : "v1beta4";
}

/** How long kubeadm's certificates are valid by default, and always with `v1beta3`. */
export const kubeadmValidityHours = 365 * 24;
