import { createHash } from "node:crypto";

import { controlPlaneFilesPath, encryptionFile } from "../../../config/sources/controlPlaneFiles";
import { yamlDocument } from "../../text/yaml";

/** The API server's argument that names such a configuration. */
export const encryptionArgument = "encryption-provider-config";

/** What makes an API server use the generated key. */
export const encryptionArguments = {
  [encryptionArgument]: `${controlPlaneFilesPath}/${encryptionFile}`,
} as const;

/**
 * The configuration that encrypts Secrets. Plain ones stay readable, because a backup may be older than the key.
 *
 * @param random a secret text, whose SHA-256 is the key.
 */
export function encryptionConfiguration(random: string): string {
  const key = createHash("sha256").update(random).digest("base64");
  const secretbox = { keys: [{ name: "kubeadm-ha", secret: key }] };
  return yamlDocument({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers: [{ secretbox }, { identity: {} }] }],
  });
}
