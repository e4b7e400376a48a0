import type { Spec } from "../schema/spec";

/** Whether the kubelets serve with certificates of the cluster's CA. */
export function hasServingCertificates({ kubernetes, metricsServer, profile }: Spec): boolean {
  return kubernetes.kubeletServingCertificates ?? (metricsServer || profile === "hardened");
}
