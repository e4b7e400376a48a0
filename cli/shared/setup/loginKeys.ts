// Chooses the private keys that commands such as `kubeadm-ha init` try at the first login. Pulumi must later log in with the same key, and
// cannot ask for a passphrase. So a key with a passphrase can only be used through the SSH agent.
import { homedir } from "node:os";

import { z } from "zod";

import { Failure, failureText } from "../../../config/common/failure";
import { localPath } from "../../../config/schema/values";
import { absolutePath, readLocalFile } from "../../../config/sources/readLocalFile";
import { shellPath } from "../../../config/sources/shellPath";
import { isSshAgentDead, mayHaveSshAgent, ownAgentCommand } from "../../../config/sources/sshAgent";
import { needsAgent, privateKeyFault } from "../../../config/sources/sshPrivateKey";
import { otherAgentAdvice, type Identities } from "./loginAdvice";
import type { Overrides } from "./overrides";

/** The file with a private key; `undefined` for the SSH agent. */
export type LoginKey = string | undefined;

const sshAgent: LoginKey = undefined;

/**
 * Returns the key that the user has chosen. Without a choice, returns the agent, and then the key files that Pulumi can use. The agent
 * comes first, because Pulumi copies a key file into the state, where colleagues and pipelines can read it.
 *
 * @param servers what ssh would offer to each server, with the key files of an imported file such as an Ansible inventory.
 * @param overrides the settings that the user has chosen on the command line.
 * @throws Failure if there is no usable key.
 */
export function loginKeys(servers: readonly Identities[], overrides: Overrides): LoginKey[] {
  const hasAgent = mayHaveSshAgent();
  const otherAgent = otherAgentAdvice(servers);
  const files = [...new Set(servers.flatMap(({ keyFiles }) => keyFiles).map(withTilde))];
  if (overrides.get("ssh.agent", z.boolean()) === true) {
    if (hasAgent) return [sshAgent];
    const fix = otherAgent ?? `run \`${ownAgentCommand(["KEY"])}\``;
    throw new Failure("no SSH agent is running at $SSH_AUTH_SOCK", fix);
  }
  const chosen = overrides.get("ssh.privateKeyFile", localPath);
  if (chosen !== undefined) {
    const failure = keyFileFailure(chosen, "; then use --ssh-agent");
    if (failure === undefined) return [withTilde(chosen)];
    throw failure;
  }
  const keys = [...(hasAgent ? [sshAgent] : []), ...files.filter((file) => !keyFileFailure(file))];
  if (keys.length > 0) return keys;
  if (otherAgent !== undefined) throw new Failure("Pulumi finds no SSH key", otherAgent);
  const unusable = files.find((file) => readLocalFile(file) !== undefined);
  const fix =
    "name one with --ssh-key FILE, or create one with `ssh-keygen -t ed25519`, and copy it to each host with `ssh-copy-id`";
  throw (unusable && keyFileFailure(unusable)) || new Failure("there is no SSH key", fix);
}

/** @throws Failure if Pulumi would fail at $SSH_AUTH_SOCK, which it opens even if it has a private key. */
export async function requireNoDeadAgent(servers: readonly Identities[]): Promise<void> {
  if (!(await isSshAgentDead())) return;
  throw new Failure(
    "no SSH agent answers at $SSH_AUTH_SOCK, so Pulumi would fail even with a key file",
    otherAgentAdvice(servers) ??
      `run \`unset SSH_AUTH_SOCK\`, or start an agent with \`${ownAgentCommand(["KEY"])}\``,
  );
}

/** Says that a key file goes into the state, and how to prevent that. */
export function keyInStateText(file: string): string {
  return failureText(
    `\`pulumi up\` will copy the private key ${file} into Pulumi's state, where everybody with the state and its passphrase can read it`,
    `if the key also opens other machines, run \`ssh-add ${shellPath(file)}\` with an SSH agent running, and replace \`privateKeyFile\` with \`agent: true\` in the stack file first`,
  );
}

/** Names a key in a message. */
export function keyText(key: LoginKey): string {
  return key ?? "the SSH agent";
}

/** Says why Pulumi cannot use a key file; `undefined` if it can. */
function keyFileFailure(file: string, afterAgentAdvice = ""): Failure | undefined {
  const text = readLocalFile(file);
  if (text !== undefined && needsAgent(text)) {
    return new Failure(
      `${file} has a passphrase or is on a security key, so Pulumi can only use it through the SSH agent`,
      `run \`${ownAgentCommand([file])}\`${afterAgentAdvice}`,
    );
  }
  if (text?.startsWith("PuTTY-User-Key-File")) {
    const fix = `convert it with \`puttygen ${shellPath(file)} -O private-openssh -o FILE\`, and use --ssh-key FILE`;
    return new Failure(`${file} is in PuTTY's format`, fix);
  }
  const fault = text === undefined ? "missing or unreadable" : privateKeyFault(text);
  const fix = "name the file that begins with -----BEGIN … PRIVATE KEY----- with --ssh-key";
  return fault && new Failure(`${file} is ${fault}`, fix);
}

/** Puts back the `~` that the shell has expanded, so that the stack file also works in another user's home directory. */
function withTilde(file: string): string {
  const home = `${homedir()}/`;
  const isRelative = /^[^/~]/.test(file);
  const isInHome = !isRelative && absolutePath(file).startsWith(home);
  return isInHome ? `~/${absolutePath(file).slice(home.length)}` : file;
}
