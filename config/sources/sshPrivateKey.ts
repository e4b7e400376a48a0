// Checks the user's SSH private key, and converts an Ed25519 key between OpenSSH's format and the shorter PKCS #8.
// The shorter form matters because Pulumi's state keeps a copy of the key for every step.
//
// OpenSSH's format is the base64 of these parts. A "field" is a length of 4 bytes, followed by that many bytes.
//   `magic`, three fields (cipher, key derivation, its options), the number of keys in 4 bytes, two fields (public key, private part)
// The private part has 8 bytes that check a passphrase, four fields (type, public key, key pair, comment), and padding.
import { createPrivateKey } from "node:crypto";

/** The first bytes of a private key in OpenSSH's format, which PROTOCOL.key in OpenSSH's sources describes. */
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
  // `kind` is the word before PRIVATE KEY with its space, such as "RSA " or "OPENSSH ". It is empty for PKCS #8.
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

/** Whether Pulumi can only use a private key through the SSH agent: it has a passphrase, or only refers to a hardware security key. */
export function needsAgent(text: string): boolean {
  const [, , , publicKey = Buffer.alloc(0)] = openSshFields(openSshBase64Of(text));
  const [type = ""] = fieldsIn(publicKey, 0);
  return type.toString().startsWith("sk-") || privateKeyFault(text) === "encrypted";
}

/**
 * Cleans up a private key's text for `ssh`. Pulumi's SSH library is more tolerant: it accepts Windows' line endings, spaces at the ends of
 * lines, text around the key, and a missing last line break.
 */
export function keyForOpenSsh(text: string): string {
  const lines = text.split("\n").map((line) => line.trimEnd());
  const begin = lines.findIndex((line) => /^-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----/.test(line));
  const key = lines.slice(Math.max(begin, 0));
  const end = key.findIndex((line) => line.startsWith("-----END"));
  return `${(end === -1 ? key : key.slice(0, end + 1)).join("\n")}\n`;
}

/**
 * Converts an Ed25519 key from OpenSSH's format to PKCS #8, which is less than a third as long. Any other text stays as it is. Pulumi's SSH
 * library reads both formats, but older versions of `ssh` only read OpenSSH's.
 */
export function shortestKey(text: string): string {
  const base64 = openSshBase64Of(text);
  if (openSshFault(base64) !== undefined) return text;
  // The 8 skips the bytes that check a passphrase. The pair has 32 private bytes and 32 public bytes, which a JWK calls `d` and `x`.
  const [, , , , privatePart = Buffer.alloc(0)] = openSshFields(base64);
  const [type, , pair] = fieldsIn(privatePart, 8);
  if (type?.toString() !== "ssh-ed25519" || pair?.length !== 64) return text;
  const d = pair.toString("base64url", 0, 32);
  const x = pair.toString("base64url", 32);
  const key = createPrivateKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", d, x } });
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}

/** The reverse of {@link shortestKey}: `ssh` only reads an Ed25519 key in PKCS #8 since OpenSSH 9.6. Any other text stays as it is. */
export function inOpenSshFormat(text: string): string {
  if (!text.startsWith("-----BEGIN PRIVATE KEY-----") || privateKeyFault(text)) return text;
  const key = createPrivateKey(text);
  if (key.asymmetricKeyType !== "ed25519") return text;
  const { d = "", x = "" } = key.export({ format: "jwk" });
  const publicHalf = Buffer.from(x, "base64url");
  const pair = Buffer.concat([Buffer.from(d, "base64url"), publicHalf]);
  const publicKey = asFields("ssh-ed25519", publicHalf);
  const passphraseCheck = Buffer.alloc(8);
  const pairAndEmptyComment = asFields(pair, "");
  // The private part has 131 bytes so far, and its length must be a multiple of eight. The format pads with the bytes 1, 2, 3 and so on.
  const padding = Buffer.of(1, 2, 3, 4, 5);
  const privatePart = [passphraseCheck, publicKey, pairAndEmptyComment, padding];
  const numberOfKeys = Buffer.of(0, 0, 0, 1);
  const blob = Buffer.concat([
    Buffer.from(magic),
    // The key has no cipher, no key derivation, and no options for that.
    asFields("none", "none", ""),
    numberOfKeys,
    asFields(publicKey, Buffer.concat(privatePart)),
  ]);
  // ssh-keygen also writes lines of 70 characters.
  const lines = blob.toString("base64").replaceAll(/.{1,70}/g, "$&\n");
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${lines}-----END OPENSSH PRIVATE KEY-----\n`;
}

/** Encodes values as SSH's wire format does: each with its length in front of it. */
function asFields(...values: readonly (Buffer | string)[]): Buffer {
  return Buffer.concat(
    values.flatMap((value) => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(value.length);
      return [length, Buffer.from(value)];
    }),
  );
}

function openSshBase64Of(text: string): string {
  return /^-----BEGIN OPENSSH PRIVATE KEY-----([^-]*)/.exec(keyForOpenSsh(text))?.[1] ?? "";
}

function openSshFault(base64: string): PrivateKeyFault | undefined {
  const [cipher, , , , privatePart] = openSshFields(base64);
  if (cipher !== undefined && cipher.toString() !== "none") return "encrypted";
  return privatePart === undefined ? "damaged" : undefined;
}

/** Decodes the five outer fields: cipher, key derivation, its options, public key and private part. A damaged key has fewer fields. */
function openSshFields(base64: string): Buffer[] {
  const blob = Buffer.from(base64, "base64");
  if (blob.toString("latin1", 0, magic.length) !== magic) return [];
  const cipherFields = fieldsIn(blob, magic.length).slice(0, 3);
  if (cipherFields.length < 3) return cipherFields;
  // Each field takes 4 bytes for its length, and then its content.
  const cipherEnd = cipherFields.reduce((end, { length }) => end + 4 + length, magic.length);
  // The number of keys takes the next 4 bytes.
  return [...cipherFields, ...fieldsIn(blob, cipherEnd + 4)];
}

/** Decodes the complete fields from a position on. Each field has its length in front of it, so a truncated key yields fewer fields. */
function fieldsIn(bytes: Buffer, position: number): Buffer[] {
  const fields: Buffer[] = [];
  // `start` is where a field's content begins. Its length is in the 4 bytes before.
  for (let start = position + 4; start <= bytes.length;) {
    const end = start + bytes.readUInt32BE(start - 4);
    if (end <= bytes.length) fields.push(bytes.subarray(start, end));
    start = end + 4;
  }
  return fields;
}
