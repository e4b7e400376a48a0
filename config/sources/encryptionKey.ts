import type { Problem } from "../common/problem";

/** The entry of the secret `pki` with the key for Secrets. A stack that has lost its state cannot generate the same one again. */
export const encryptionKeyFile = "encryption.key";

/**
 * The key in base64, as the API servers' configuration has it. A cluster that has replaced its key has several, the oldest first, which
 * are separated by spaces.
 *
 * @returns `undefined` if the text is no such list.
 */
export function encryptionKeyIn(text = ""): string | undefined {
  const keys = text.trim().split(/\s+/);
  return keys.every((key) => /^[A-Za-z0-9+/]{43}=$/.test(key)) ? keys.join(" ") : undefined;
}

/** Reports an entry that is no key. @param path where it is. */
export function encryptionKeyProblems(text: string | undefined, path: string): Problem[] {
  if (text === undefined || encryptionKeyIn(text) !== undefined) return [];
  const message =
    "is not 32 bytes in base64; set the value of `secret` in /etc/kubernetes/files/kubeadm-ha-encryption.yaml on a control plane";
  return [{ path, message }];
}
