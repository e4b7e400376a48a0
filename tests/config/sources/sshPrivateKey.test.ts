import { execFileSync } from "node:child_process";
import { createPublicKey } from "node:crypto";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { localFileProblems } from "../../../config/checks/localFileProblems";
import {
  inOpenSshFormat,
  privateKeyFault,
  shortestKey,
} from "../../../config/sources/sshPrivateKey";
import { validate } from "../../../config/checks/validate";
import { sshKey } from "../../support/sshKey";
import { stackFile } from "../../support/stackFile";

const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha my key-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** A key of ssh-keygen. */
function generated(name: string, ...options: readonly string[]): string {
  execFileSync("ssh-keygen", ["-q", "-N", "", ...options, "-f", join(directory, name)]);
  return readFileSync(join(directory, name), "utf8");
}
const plain = generated("plain", "-t", "ed25519");
const withPassphrase = generated("locked", "-t", "ed25519", "-a", "1", "-N", "a passphrase");
const older = generated("older", "-t", "ecdsa", "-m", "PEM");

const pem = (passphrase?: string): string =>
  generateKeyPairSync("ed25519", {
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: {
      type: "pkcs8",
      format: "pem",
      ...(passphrase !== undefined && { cipher: "aes-256-cbc", passphrase }),
    },
  }).privateKey;

const header = (kind: string): string => `-----BEGIN ${kind}PRIVATE KEY-----`;
const legacy = `${header("RSA ")}\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n`;

describe("a private key", () => {
  it.each([
    ["OpenSSH's format", plain],
    ["PKCS #8", pem()],
    ["the older PEM format", older],
    ["no last line break", plain.trimEnd()],
    ["Windows line endings", plain.replaceAll("\n", "\r\n")],
    ["text before the key", `Bag Attributes\n${pem()}`],
  ])("is accepted: %s", (_, text) => {
    expect(privateKeyFault(text)).toBeUndefined();
  });

  it.each([
    ["OpenSSH's format", plain],
    ["PKCS #8", pem()],
    ["the older PEM format", older],
  ])("is damaged without any one of its lines, or with all in one: %s", (_, text) => {
    const lines = text.trimEnd().split("\n");
    for (let i = 1; i < lines.length; i++) {
      expect(privateKeyFault(lines.filter((_, j) => j !== i).join("\n"))).toBe("damaged");
      expect(privateKeyFault(lines.slice(0, i).join("\n"))).toBe("damaged");
    }
    expect(privateKeyFault(lines.join(" "))).toBe("damaged");
  });

  it.each([
    ["an empty file", ""],
    ["a public key", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAA admin@desk\n"],
    ["a public key in PEM", "-----BEGIN PUBLIC KEY-----\nAAAA\n"],
    ["a certificate", "-----BEGIN CERTIFICATE-----\nAAAA\n"],
  ])("is not found: %s", (_, text) => {
    expect(privateKeyFault(text)).toBe("no private key");
  });

  it.each([
    ["OpenSSH's format", withPassphrase],
    ["OpenSSH's format with Windows line endings", withPassphrase.replaceAll("\n", "\r\n")],
    ["PKCS #8", pem("a passphrase")],
    ["the older PEM format", legacy],
  ])("is encrypted: %s", (_, text) => {
    expect(privateKeyFault(text)).toBe("encrypted");
  });

  it.each([
    ["", undefined],
    ["a passphrase", "encrypted"],
  ])("is recognized in a file of ssh-keygen with the passphrase '%s'", (passphrase, fault) => {
    const file = join(directory, `key${passphrase.length}`);
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", passphrase, "-f", file]);
    expect(privateKeyFault(readFileSync(file, "utf8"))).toBe(fault);
    expect(privateKeyFault(readFileSync(`${file}.pub`, "utf8"))).toBe("no private key");
  });
});

describe("the message about ssh.privateKeyFile", () => {
  const file = join(directory, "id_ed25519");
  const problemsOf = (text: string | undefined): string[] => {
    if (text !== undefined) writeFileSync(file, text);
    const ssh = { user: "admin", privateKeyFile: text === undefined ? `${directory}/none` : file };
    const validation = validate(stackFile({}, { ssh }));
    if (!validation.ok) throw new Error("the stack file must be valid");
    return localFileProblems({ ssh: validation.spec.ssh }, undefined).map(
      ({ path, message }) => `${path}: ${message}`,
    );
  };

  it("does not appear if the key can be used", () => {
    expect(problemsOf(plain)).toEqual([]);
  });

  it("says what a private key looks like", () => {
    expect(problemsOf("")).toEqual([
      `ssh.privateKeyFile: ${file} is not a private key; choose a file that begins with -----BEGIN … PRIVATE KEY----- (a file that ends in .pub is the public key)`,
    ]);
  });

  it("says that a key is cut off", () => {
    expect(problemsOf(plain.slice(0, 200))).toEqual([
      `ssh.privateKeyFile: ${file} is cut off or damaged; copy the whole key again, with all its lines from -----BEGIN to -----END`,
    ]);
  });

  it("suggests an agent for a key with a passphrase", () => {
    expect(problemsOf(legacy)).toEqual([
      `ssh.privateKeyFile: ${file} has a passphrase, which Pulumi cannot ask for; run \`ssh-add '${file}'\`, and replace this setting with ssh.agent: true`,
    ]);
  });

  it("has the command that creates a missing key, with a quoted path", () => {
    expect(problemsOf(undefined)).toEqual([
      expect.stringContaining(
        `to create a new key, run \`ssh-keygen -t ed25519 -f '${directory}/none'\` and`,
      ),
    ]);
  });
});

it("a secret of the stack must be a key without a passphrase, too", () => {
  const ssh = { user: "admin", agent: false, port: 22, knownHosts: "", checkHostKeys: true };
  expect(localFileProblems({ ssh }, plain)).toEqual([]);
  expect(localFileProblems({ ssh }, withPassphrase)).toEqual([
    expect.objectContaining({ path: "sshPrivateKey" }),
  ]);
});

describe("the shortest format of a key", () => {
  const given = generated("short", "-t", "ed25519");

  it.each([
    ["as it is", given],
    ["with Windows line endings and text around it", `a\n${given}b`.replaceAll("\n", "\r\n")],
  ])("is the same Ed25519 key, from a file %s", (_, text) => {
    const short = shortestKey(text);
    expect(short).toMatch(/^-----BEGIN PRIVATE KEY-----\n.{64}\n-----END PRIVATE KEY-----\n$/);
    const [, published = ""] = readFileSync(join(directory, "short.pub"), "utf8").split(" ");
    expect(createPublicKey(short).export({ format: "jwk" }).x).toBe(
      Buffer.from(published, "base64").subarray(-32).toString("base64url"),
    );
  });

  it.each([
    ["another type", generated("other", "-t", "ecdsa")],
    ["a passphrase", withPassphrase],
    ["a missing line", given.replace(/\n.{70}\n(.+\n-----END)/, "\n$1")],
    ["no text", ""],
  ])("leaves a key with %s as it is", (_, text) => expect(shortestKey(text)).toBe(text));
});

describe("a key for ssh", () => {
  it("is the same Ed25519 key in OpenSSH's format if it was in PKCS #8", () => {
    const converted = inOpenSshFormat(shortestKey(plain));
    const file = join(directory, "converted");
    writeFileSync(file, converted, { mode: 0o600 });
    const publicKey = execFileSync("ssh-keygen", ["-y", "-f", file], { encoding: "utf8" });
    expect(converted).toMatch(/^-----BEGIN OPENSSH /);
    expect(readFileSync(join(directory, "plain.pub"), "utf8")).toContain(publicKey.trim());
    expect(shortestKey(converted)).toBe(shortestKey(plain));
  });

  it("is otherwise unchanged", () => {
    const others = [plain, older, sshKey, pem("a passphrase"), pem().slice(0, 50), ""];
    expect(others.map(inOpenSshFormat)).toEqual(others);
  });
});
