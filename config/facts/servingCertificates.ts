// Decides whether the kubelets get their HTTPS serving certificates from the cluster's CA, instead of signing their own.
import type { Spec } from "../schema/spec";

/**
 * Whether the kubelets request these certificates, so that control plane nodes approve them and API servers verify them. None of that
 * happens if the user's kubelet settings turn the requests off, or name another certificate.
 */
export function requestsServingCertificates({ kubernetes }: Pick<Spec, "kubernetes">): boolean {
  const { kubeletServingCertificates, kubelet, kubeletArguments } = kubernetes;
  if (!kubeletServingCertificates) return false;
  // The kubelet's argument wins over `serverTLSBootstrap` in its configuration.
  const argument = kubeletArguments["rotate-server-certificates"];
  if (argument !== undefined) return argument === "true";
  if ("serverTLSBootstrap" in kubelet) return kubelet["serverTLSBootstrap"] === true;
  const usersCertificateFile = kubeletArguments["tls-cert-file"] ?? kubelet["tlsCertFile"];
  return !usersCertificateFile;
}
