import { createPrivateKey } from "node:crypto";

/** The beginning of a private key in OpenSSH's format (PROTOCOL.key in its sources). The name of the cipher comes next. */
const magic = "openssh-key-v1\0";

/** Why a file cannot be used as an SSH private key. */
export type PrivateKeyFault = "no private key" | "encrypted" | "damaged";

/**
 * Checks the text of an SSH private key's file: it must be a whole private key, and have no passphrase, because nobody can enter one
 * during a run.
 *
 * @returns `undefined` if the key can be used.
 */
export function privateKeyFault(text: string): PrivateKeyFault | undefined {
  const key = keyForOpenSsh(text);
  const [, kind, body = ""] = /^-----BEGIN ([A-Z0-9 ]*)PRIVATE KEY-----([^]*)/.exec(key) ?? [];
  if (kind === undefined) return "no private key";
  if (kind === "ENCRYPTED " || /^Proc-Type: *4, *ENCRYPTED/m.test(body)) return "encrypted";
  if (!body.startsWith("\n") || !body.endsWith(`\n-----END ${kind}PRIVATE KEY-----\n`)) {
    return "damaged";
  }
  if (kind === "OPENSSH ") return openSshFault(body.slice(0, body.indexOf("-----END")));
  try {
    createPrivateKey(key);
    return undefined;
  } catch {
    return "damaged";
  }
}

/**
 * A private key as `ssh` needs it. Pulumi's SSH library also takes one with Windows' line endings, spaces at the ends of its lines,
 * text around it, or no last line break.
 */
export function keyForOpenSsh(text: string): string {
  const lines = text.split("\n").map((line) => line.trimEnd());
  const begin = lines.findIndex((line) => /^-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----/.test(line));
  const key = lines.slice(Math.max(begin, 0));
  const end = key.findIndex((line) => line.startsWith("-----END"));
  return `${(end === -1 ? key : key.slice(0, end + 1)).join("\n")}\n`;
}

/** Each part of OpenSSH's format has its length in front of it, so a missing line shows. */
function openSshFault(base64: string): PrivateKeyFault | undefined {
  const blob = Buffer.from(base64, "base64");
  if (blob.subarray(0, magic.length).toString("latin1") !== magic) return "damaged";
  let position = magic.length;
  const part = (): string => {
    const start = position + 4;
    position = start > blob.length ? Infinity : start + blob.readUInt32BE(position);
    return blob.subarray(start, position).toString("latin1");
  };
  const cipher = part();
  if (position <= blob.length && cipher !== "none") return "encrypted";
  // The key derivation and its options, the number of keys, the public key and the private key.
  part();
  part();
  position += 4;
  part();
  part();
  return position > blob.length ? "damaged" : undefined;
}
