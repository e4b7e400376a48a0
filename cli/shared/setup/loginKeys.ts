// Chooses the private keys that commands such as `kubeadm-ha init` try at the first login. Pulumi must later log in with the same key, and
// cannot ask for a passphrase. So a key with a passphrase can only be used through the SSH agent.
import { homedir } from "node:os";

import { z } from "zod";

import { Failure, failureText } from "../../../config/common/failure";
import { localPath } from "../../../config/schema/values";
import { absolutePath, readLocalFile } from "../../../config/sources/readLocalFile";
import { shellPath } from "../../../config/sources/shellPath";
import { mayHaveSshAgent } from "../../../config/sources/sshAgent";
import { privateKeyFault } from "../../../config/sources/sshPrivateKey";
import type { Overrides } from "./overrides";

/** The file with a private key; `undefined` for the SSH agent. */
export type LoginKey = string | undefined;

const sshAgent: LoginKey = undefined;

const addToAgentAdvice = (file: string): string =>
  `run \`${process.platform === "win32" ? "Start-Service ssh-agent" : 'eval "$(ssh-agent)"'}\` unless an agent is running, and \`ssh-add ${shellPath(file)}\``;

/**
 * Returns the key that the user has chosen. Without a choice, returns the agent, and then the key files that Pulumi can use. The agent
 * comes first, because Pulumi copies a key file into the state, where colleagues and pipelines can read it.
 *
 * @param files the key files that are named in ssh's configuration, or in a file that `init` imports, such as an Ansible inventory.
 * @param overrides the settings that the user has chosen on the command line.
 * @throws Failure if there is no usable key.
 */
export function loginKeys(files: readonly string[], overrides: Overrides): LoginKey[] {
  const hasAgent = mayHaveSshAgent();
  if (overrides.get("ssh.agent", z.boolean()) === true) {
    if (hasAgent) return [sshAgent];
    throw new Failure("no SSH agent is running", addToAgentAdvice("KEY"));
  }
  const chosen = overrides.get("ssh.privateKeyFile", localPath);
  if (chosen !== undefined) {
    const fault = keyFileFault(chosen);
    if (fault === undefined) return [withTilde(chosen)];
    if (fault === "encrypted") throw passphraseFailure(chosen, "; then use --ssh-agent");
    const fix = "name the file that begins with -----BEGIN … PRIVATE KEY-----";
    throw new Failure(`${chosen} is ${fault}`, fix);
  }
  // A file such as `id_ed25519_sk` is left out. It only refers to a hardware security key, which Pulumi can only use through the agent.
  const usable = files.filter((file) => keyFileFault(file) === undefined && !file.endsWith("_sk"));
  const keys = [...(hasAgent ? [sshAgent] : []), ...new Set(usable.map(withTilde))];
  if (keys.length > 0) return keys;
  const encrypted = files.find((file) => keyFileFault(file) === "encrypted");
  if (encrypted !== undefined) throw passphraseFailure(encrypted);
  throw new Failure(
    "there is no SSH key",
    "name one with --ssh-key FILE, or create one with `ssh-keygen -t ed25519`, and copy it to each host with `ssh-copy-id`",
  );
}

function passphraseFailure(file: string, furtherAdvice = ""): Failure {
  const fix = addToAgentAdvice(file) + furtherAdvice;
  return new Failure(`${file} has a passphrase, which Pulumi cannot ask for`, fix);
}

/** Says that a key file goes into the state, and how to prevent that. */
export function keyInStateText(file: string): string {
  return failureText(
    `\`pulumi up\` will copy the private key ${file} into Pulumi's state, where everybody with the state and its passphrase can read it`,
    `if the key also opens other machines, ${addToAgentAdvice(file)}, and replace \`privateKeyFile\` with \`agent: true\` in the stack file first`,
  );
}

/** Names a key in a message. */
export function keyText(key: LoginKey): string {
  return key ?? "the SSH agent";
}

/** Says why a key file cannot be used, such as "encrypted" for a key with a passphrase; `undefined` if it can be used. */
function keyFileFault(file: string): string | undefined {
  const text = readLocalFile(file);
  return text === undefined ? "missing or unreadable" : privateKeyFault(text);
}

/** Puts back the `~` that the shell has expanded, so that the stack file also works in another user's home directory. */
function withTilde(file: string): string {
  const home = `${homedir()}/`;
  const isRelative = /^[^/~]/.test(file);
  const isInHome = !isRelative && absolutePath(file).startsWith(home);
  return isInHome ? `~/${absolutePath(file).slice(home.length)}` : file;
}
