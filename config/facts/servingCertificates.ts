import type { Spec } from "../schema/spec";

/** The settings that decide about the kubelets' serving certificates. */
type ServingSettings = Pick<Spec, "kubernetes" | "metricsServer" | "profile">;

/** Whether the stack file wants the kubelets to serve with certificates of the cluster's CA. */
export function wantsServingCertificates({
  kubernetes,
  metricsServer,
  profile,
}: ServingSettings): boolean {
  return kubernetes.kubeletServingCertificates ?? (metricsServer || profile === "hardened");
}

/**
 * Whether the kubelets request these certificates, control planes approve them, and API servers verify them. None of that happens if the
 * user's own settings keep the kubelets from asking, or give them another certificate.
 */
export function requestsServingCertificates(spec: ServingSettings): boolean {
  if (!wantsServingCertificates(spec)) return false;
  const { kubelet, kubeletArguments } = spec.kubernetes;
  const argument = kubeletArguments["rotate-server-certificates"];
  if (argument !== undefined) return argument === "true";
  if ("serverTLSBootstrap" in kubelet) return kubelet["serverTLSBootstrap"] === true;
  return !(kubeletArguments["tls-cert-file"] ?? kubelet["tlsCertFile"]);
}
