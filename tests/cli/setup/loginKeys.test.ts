// The SSH keys that `init` and `adopt` refuse, because Pulumi could not log in with them.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { loginKeys } from "../../../cli/shared/setup/loginKeys";

const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
const encryptedKey = join(directory, "id_ed25519");

function written(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

/** The outer fields of a key that only refers to a security key. ssh-keygen needs the hardware to make a whole one. */
function securityKey(): string {
  const field = (text: string) => `\0\0\0${String.fromCharCode(text.length)}${text}`;
  const type = field("sk-ssh-ed25519@openssh.com");
  const blob = `openssh-key-v1\0${["none", "none", ""].map(field).join("")}\0\0\0\x01${field(type).repeat(2)}`;
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${btoa(blob)}\n-----END OPENSSH PRIVATE KEY-----\n`;
}

beforeAll(() =>
  execFileSync("ssh-keygen", [
    "-q",
    "-t",
    "ed25519",
    "-a",
    "1",
    "-N",
    "secret",
    "-f",
    encryptedKey,
  ]),
);
beforeEach(() =>
  jest.replaceProperty(process, "env", { ...process.env, SSH_AUTH_SOCK: undefined }),
);
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(directory, { recursive: true }));

it.each<[string, Record<string, unknown>, RegExp]>([
  ["an agent that does not run", { "ssh.agent": true }, /^no SSH agent is running/],
  [
    "a key with a passphrase",
    { "ssh.privateKeyFile": encryptedKey },
    /has a passphrase.*\n.*ssh-add .*; then use --ssh-agent$/,
  ],
  [
    "a public key",
    { "ssh.privateKeyFile": `${encryptedKey}.pub` },
    /fix: name the file that begins with -----BEGIN/,
  ],
  [
    "a missing file",
    { "ssh.privateKeyFile": join(directory, "missing") },
    /is missing or unreadable/,
  ],
  [
    "a security key of any name",
    { "ssh.privateKeyFile": written("token", securityKey()) },
    /on a security key.*\n.*ssh-add /,
  ],
  [
    "a key of PuTTY",
    { "ssh.privateKeyFile": written("key.ppk", "PuTTY-User-Key-File-3: ssh-ed25519\r\n") },
    /in PuTTY's format\n.*puttygen /,
  ],
  ["a login without any key", {}, /^there is no SSH key/],
])("%s is refused", (_, settings, refusal) => {
  const overrides = { get: (path: string) => settings[path] };
  expect(() => loginKeys([], overrides as any)).toThrow(refusal);
});
