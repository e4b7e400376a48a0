import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A whole private key without a passphrase, which no host knows. */
export const sshKey: string = generateKeyPairSync("ec", {
  namedCurve: "P-256",
  publicKeyEncoding: { type: "spki", format: "pem" },
  privateKeyEncoding: { type: "pkcs8", format: "pem" },
}).privateKey;

/** Makes an Ed25519 key with ssh-keygen, whose length is always the same. @returns its file, which lasts until the tests have ended. */
export function openSshKeyFile(): string {
  const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-key-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "id_ed25519");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "admin@laptop", "-f", file]);
  return file;
}
