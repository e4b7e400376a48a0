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
 * @param keys all that the cluster has had, the oldest first, in base64.
 * @param writer the index of the key that Secrets are written with. An API server takes the first one in the file.
 */
export function encryptionConfiguration(keys: readonly string[], writer = keys.length - 1): string {
  const named = keys.map((secret, i) => ({
    name: i === 0 ? "kubeadm-ha" : `kubeadm-ha-${i + 1}`,
    secret,
  }));
  const secretbox = { keys: [...named.splice(writer, 1), ...named] };
  return yamlDocument({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers: [{ secretbox }, { identity: {} }] }],
  });
}

/** The keys in such a configuration, as the entry of the secret `pki` has them; `undefined` if it has none. */
export function encryptionKeysIn(configuration: string): string | undefined {
  const entries = configuration.matchAll(/- name: kubeadm-ha(?:-(\d+))?\n *secret: (\S+)/g);
  const sorted = [...entries].sort(([, a = "1"], [, b = "1"]) => Number(a) - Number(b));
  return sorted.length === 0 ? undefined : sorted.map(([, , key]) => key).join(" ");
}
