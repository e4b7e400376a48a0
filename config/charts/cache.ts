// Caches rendered Helm charts on this machine between runs. A rendering may contain secrets, so each file is encrypted with a key that is
// derived from all inputs of the rendering: only somebody who could render the chart can read the file.
import * as crypto from "node:crypto";
import * as fs from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";

/** A rendering is deleted when no run has used it for this long, in milliseconds. */
const lifetimeMs = 30 * 24 * 3600 * 1000;

const cipher = "aes-256-gcm";
const nonceBytes = 12;
const tagBytes = 16;

/** The directory with the downloaded and the rendered charts. */
export function chartCache(): string {
  const { KUBEADM_HA_CHART_CACHE: configured, XDG_CACHE_HOME: caches } = process.env;
  return resolve(configured || join(caches || join(homedir(), ".cache"), "kubeadm-ha-charts"));
}

/** Writes a file of the cache atomically, readable only by its owner. */
export function writeToCache(file: string, bytes: Buffer): void {
  const unfinished = `${file}.${crypto.randomUUID()}`;
  fs.mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  fs.writeFileSync(unfinished, bytes, { mode: 0o600 });
  fs.renameSync(unfinished, file);
}

/**
 * Returns the cached result of `render` for these inputs, or else calls `render` and caches its result. Errors of the cache are ignored:
 * the chart is then rendered again.
 *
 * @param inputs everything that the result depends on, except for the secrets.
 * @param secrets the secret values that the result depends on. They enter the key through scrypt, which makes guessing them slow.
 * @param render returns a value that JSON can represent.
 */
export function cachedRendering<T>(
  inputs: unknown,
  secrets: readonly string[],
  render: () => T,
): T {
  const inputsDigest = sha256(JSON.stringify([digestOfRenderingCode(), inputs]));
  // With this N, scrypt needs 32 MiB, which Node's default `maxmem` does not allow.
  const cost = { N: 2 ** 15, maxmem: 2 ** 26 };
  const key =
    secrets.length === 0
      ? inputsDigest
      : crypto.scryptSync(JSON.stringify(secrets), inputsDigest, 32, cost);
  // The file is named after a digest of its key, so the same inputs find it, and the name does not reveal the key.
  const file = join(chartCache(), "rendered", sha256(key).toString("hex"));
  const cached = ignoringErrors(() => JSON.parse(decrypted(fs.readFileSync(file), key)) as T);
  if (cached !== undefined) {
    // The time of modification records the last use, by which unused files are deleted below.
    ignoringErrors(() => fs.utimesSync(file, new Date(), new Date()));
    return cached;
  }
  const rendered = render();
  ignoringErrors(() => {
    writeToCache(file, encrypted(JSON.stringify(rendered), key));
    for (const other of filesIn(dirname(file))) {
      if (Date.now() - fs.statSync(other).mtimeMs > lifetimeMs) fs.rmSync(other);
    }
  });
  return rendered;
}

/** Returns the content of a cache file: the nonce, the authentication tag, and then the compressed and encrypted text. */
function encrypted(text: string, key: Buffer): Buffer {
  const nonce = crypto.randomBytes(nonceBytes);
  const encryptor = crypto.createCipheriv(cipher, key, nonce);
  const body = Buffer.concat([encryptor.update(gzipSync(text, { level: 1 })), encryptor.final()]);
  return Buffer.concat([nonce, encryptor.getAuthTag(), body]);
}

function decrypted(bytes: Buffer, key: Buffer): string {
  const decryptor = crypto.createDecipheriv(cipher, key, bytes.subarray(0, nonceBytes));
  decryptor.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
  const body = Buffer.concat([
    decryptor.update(bytes.subarray(nonceBytes + tagBytes)),
    decryptor.final(),
  ]);
  return gunzipSync(body).toString();
}

let codeDigest: string | undefined;

/** A digest of the code in this directory and in ../sources. With it, another version of kubeadm-ha does not reuse these renderings. */
function digestOfRenderingCode(): string {
  return (codeDigest ??= [__dirname, join(__dirname, "../sources")]
    .flatMap(filesIn)
    .reduce((hash, file) => hash.update(fs.readFileSync(file)), crypto.createHash("sha256"))
    .digest("hex"));
}

function filesIn(directory: string): string[] {
  const entries = fs.readdirSync(directory, { withFileTypes: true });
  return entries
    .flatMap((entry) => (entry.isDirectory() ? [] : join(directory, entry.name)))
    .sort();
}

function sha256(data: string | Buffer): Buffer {
  return crypto.createHash("sha256").update(data).digest();
}

function ignoringErrors<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}
