import type { StepParameters } from "../../components/steps/steps";
import { caCertificate } from "./files";

/** Parameters with which cp1 gets its keys. Only the certificates whose dates the step reads are real. */
export function controlPlaneKeys(
  certificate = caCertificate(),
): StepParameters["certificates-control-plane"] {
  return {
    HOST_NAME: "cp1",
    BACKUP_SETTINGS: "",
    FILES: "{}",
    CA_CERTIFICATE: certificate,
    CA_KEY: "ca key",
    FRONT_PROXY_CA_CERTIFICATE: "front proxy certificate",
    FRONT_PROXY_CA_KEY: "front proxy key",
    ETCD_CA_CERTIFICATE: "etcd certificate",
    ETCD_CA_KEY: "etcd key",
    ETCD_CLIENT_CERTIFICATE: caCertificate(),
    ETCD_CLIENT_KEY: "client key",
    SERVICE_ACCOUNT_KEY: "service account key",
    SERVICE_ACCOUNT_PUBLIC_KEY: "service account public key",
    ADMIN_KUBECONFIG: "the administrator's kubeconfig",
  };
}
