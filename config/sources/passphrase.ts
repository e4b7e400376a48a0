// Recognizes a passphrase that protects nothing: an empty one, or the placeholder that the manual's commands had up to release 1.2.0.
import { createDecipheriv, pbkdf2Sync } from "node:crypto";

import { readLocalFile } from "./readLocalFile";

const worthlessPassphrases = ["", "…"];

/** The passphrase that Pulumi finds in its variables; `undefined` if it has to ask. */
export function passphraseInEnvironment(): string | undefined {
  const { PULUMI_CONFIG_PASSPHRASE: text, PULUMI_CONFIG_PASSPHRASE_FILE: file } = process.env;
  return text ?? (file ? readLocalFile(file)?.trim() : undefined);
}

/** Whether everybody can guess a passphrase. */
export function isWorthless(passphrase: string | undefined): boolean {
  return worthlessPassphrases.some((worthless) => worthless === passphrase);
}

/**
 * Whether a stack is certainly encrypted with a worthless passphrase. The variables alone do not tell: a stack may have another secrets
 * provider, and Pulumi passes no passphrase on that the user has typed.
 *
 * @param salt the `encryptionsalt` of the stack file.
 */
export function hasWorthlessPassphrase(salt: unknown): boolean {
  const given = passphraseInEnvironment();
  // Each try takes a third of a second, so a passphrase in the environment rules the others out.
  const candidates = worthlessPassphrases.filter((one) => given === undefined || one === given);
  return typeof salt === "string" && candidates.some((candidate) => opens(candidate, salt));
}

/**
 * Tests a passphrase as Pulumi does (pkg/secrets/passphrase/manager.go). `encryptionsalt` is `v1:SALT:v1:NONCE:MESSAGE`, and only the
 * right key decrypts the message.
 */
function opens(passphrase: string, encryptionSalt: string): boolean {
  const [, ...parts] = /^v1:(.+):v1:(.+):(.+)$/.exec(encryptionSalt) ?? [];
  const [salt, nonce, message] = parts.map((part) => Buffer.from(part, "base64"));
  if (!salt || !nonce || !message) return false;
  const key = pbkdf2Sync(passphrase, salt, 1_000_000, 32, "sha256");
  try {
    const decipher = createDecipheriv("aes-256-gcm", key, nonce).setAuthTag(message.subarray(-16));
    decipher.update(message.subarray(0, -16));
    decipher.final();
    return true;
  } catch {
    return false;
  }
}
