// The SSH keys that `init` and `adopt` refuse, because Pulumi could not log in with them.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { loginKeys } from "../../../cli/shared/setup/loginKeys";

const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
const encryptedKey = join(directory, "id_ed25519");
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
  ["a login without any key", {}, /^there is no SSH key/],
])("%s is refused", (_, settings, refusal) => {
  const overrides = { get: (path: string) => settings[path] };
  expect(() => loginKeys([], overrides as any)).toThrow(refusal);
});
