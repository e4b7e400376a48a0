import { once } from "node:events";
import { connect } from "node:net";

import { failureText } from "../common/failure";
import { shellPath } from "./shellPath";

/**
 * Whether an SSH agent may be running. Windows has no variable for its agent: ssh and Pulumi's plugin look for it at a fixed named pipe,
 * and only a login shows whether it answers.
 */
export function mayHaveSshAgent(): boolean {
  return process.platform === "win32" || Boolean(process.env["SSH_AUTH_SOCK"]);
}

/** The error message for a command that is about to connect with `ssh.agent` but has no agent; `undefined` if one may be running. */
export function missingSshAgent(): string | undefined {
  if (mayHaveSshAgent()) return undefined;
  return failureText(
    "ssh.agent is set, but no SSH agent is running ($SSH_AUTH_SOCK is not set)",
    'start one and add your key with `eval "$(ssh-agent)" && ssh-add`, then try again',
  );
}

/** Whether $SSH_AUTH_SOCK names a socket at which nothing listens. Pulumi's plugin then fails even with a private key, unlike `ssh`. */
export async function isSshAgentDead(): Promise<boolean> {
  const path = process.env["SSH_AUTH_SOCK"];
  if (!path || process.platform === "win32") return false;
  const socket = connect({ path });
  return once(socket, "connect")
    .then(
      () => false,
      () => true,
    )
    .finally(() => socket.destroy());
}

/** The command that gives a shell an agent with only these keys and their certificates. Windows has a single agent, which keeps its keys. */
export function ownAgentCommand(keyFiles: readonly string[]): string {
  const start =
    process.platform === "win32" ? "Start-Service ssh-agent;" : 'eval "$(ssh-agent)" &&';
  return `${start} ssh-add ${keyFiles.map(shellPath).join(" ")}`;
}
