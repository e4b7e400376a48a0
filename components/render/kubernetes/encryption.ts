// Builds the EncryptionConfiguration with which the API servers encrypt Secrets in etcd, and reads its keys back.
import { createHash } from "node:crypto";

import { controlPlaneFilesPath, encryptionFile } from "../../../config/sources/controlPlaneFiles";
import { yamlDocument } from "../../text/yaml";

/** The API server's argument that names such a configuration. */
export const encryptionArgument = "encryption-provider-config";

/** The arguments that make an API server use the generated configuration. */
export const encryptionArguments = {
  [encryptionArgument]: `${controlPlaneFilesPath}/${encryptionFile}`,
} as const;

/** Derives a key from a secret random text: its SHA-256, in base64. */
export function encryptionKeyOf(random: string): string {
  return createHash("sha256").update(random).digest("base64");
}

/**
 * Builds the configuration. With the provider `identity`, unencrypted Secrets stay readable, because a backup may be older than the key.
 *
 * @param keys all keys that the cluster has had, the oldest first, in base64.
 * @param writer the index of the key that encrypts new Secrets. It is moved to the front, because an API server writes with the first key.
 */
export function encryptionConfiguration(keys: readonly string[], writer = keys.length - 1): string {
  // The names are kubeadm-ha, kubeadm-ha-2 and so on. An encrypted Secret names its key, so a key's name must never change.
  const named = keys.map((secret, i) => ({
    name: i === 0 ? "kubeadm-ha" : `kubeadm-ha-${i + 1}`,
    secret,
  }));
  // `splice` takes the writer out of `named`, which leaves the other keys there.
  const writerKey = named.splice(writer, 1);
  // `secretbox` is the provider that encrypts.
  const secretbox = { keys: [...writerKey, ...named] };
  return yamlDocument({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets"], providers: [{ secretbox }, { identity: {} }] }],
  });
}

/**
 * Returns the keys of a configuration that {@link encryptionConfiguration} has built, or `undefined` if it has none. They are separated by
 * spaces, the oldest first, which is their form in the stack file's secret `pki`.
 */
export function encryptionKeysIn(configuration: string): string | undefined {
  // The keys are called kubeadm-ha, kubeadm-ha-2 and so on. They are sorted by that number, because the writing key was moved to the front.
  const entries = configuration.matchAll(/- name: kubeadm-ha(?:-(\d+))?\n *secret: (\S+)/g);
  const sorted = [...entries].sort(([, a = "1"], [, b = "1"]) => Number(a) - Number(b));
  return sorted.length === 0 ? undefined : sorted.map(([, , key]) => key).join(" ");
}
