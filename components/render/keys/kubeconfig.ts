import type { ClientAccess } from "../../state/outputs";
import { base64 } from "../../text/base64";
import { yamlDocument } from "../../text/yaml";

/** The contents of a kubeconfig. */
export interface KubeconfigParts extends ClientAccess {
  readonly clusterName: string;
  readonly userName: string;
  /** The API's endpoint, `host:port`. */
  readonly endpoint: string;
}

/** Builds a kubeconfig with one cluster, one user and one context. */
export function kubeconfig(parts: KubeconfigParts): string {
  const { clusterName, userName } = parts;
  const context = `${userName}@${clusterName}`;
  return yamlDocument({
    apiVersion: "v1",
    kind: "Config",
    clusters: [
      {
        name: clusterName,
        cluster: {
          server: `https://${parts.endpoint}`,
          "certificate-authority-data": base64(parts.caCertificate),
        },
      },
    ],
    users: [
      {
        name: userName,
        user: {
          "client-certificate-data": base64(parts.clientCertificate),
          "client-key-data": base64(parts.clientKey),
        },
      },
    ],
    contexts: [{ name: context, context: { cluster: clusterName, user: userName } }],
    "current-context": context,
  });
}
