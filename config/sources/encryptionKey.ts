// The key with which the API servers encrypt Secrets in etcd, if the user supplies it in the secret `pki`.
import type { Problem } from "../common/problem";

/** The name of the key's entry in `pki`. A stack that has lost its state cannot generate the same key again, and needs this entry. */
export const encryptionKeyFile = "encryption.key";

/**
 * Checks that a text is a list of 32-byte keys in base64, and returns them with single spaces between them. Only a cluster that has
 * rotated its key has more than one, the oldest first.
 *
 * @returns `undefined` if the text is no such list.
 */
export function normalizedEncryptionKeys(text = ""): string | undefined {
  const keys = text.trim().split(/\s+/);
  return keys.every((key) => /^[A-Za-z0-9+/]{43}=$/.test(key)) ? keys.join(" ") : undefined;
}

/** Reports an entry that is not a key. @param path the entry's path, for the message. */
export function encryptionKeyProblems(text: string | undefined, path: string): Problem[] {
  if (text === undefined || normalizedEncryptionKeys(text) !== undefined) return [];
  const message =
    "is not 32 bytes in base64; set the value of `secret` in /etc/kubernetes/files/kubeadm-ha-encryption.yaml on a control plane";
  return [{ path, message }];
}
