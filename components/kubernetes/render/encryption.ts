import { createHash } from "node:crypto";

import { controlPlaneFilesPath, encryptionFile } from "../../../config/sources/controlPlaneFiles";
import { yamlDocument } from "../../text/yaml";

/** The API server's argument that names such a configuration. */
export const encryptionArgument = "encryption-provider-config";

/** What makes an API server use the generated key. */
export const encryptionArguments = {
  [encryptionArgument]: `${controlPlaneFilesPath}/${encryptionFile}`,
} as const;

/** The generated key, in base64: the SHA-256 of a secret text. */
export function encryptionKeyOf(random: string): string {
  return createHash("sha256").update(random).digest("base64");
}

/**
 * The configuration that encrypts Secrets. Plain ones stay readable, because a backup may be older than the key.
 *
 * @param key in base64.
 */
export function encryptionConfiguration(key: string): string {
  const secretbox = { keys: [{ name: "kubeadm-ha", secret: key }] };
  return yamlDocument({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers: [{ secretbox }, { identity: {} }] }],
  });
}
