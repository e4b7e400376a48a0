/**
 * Whether an SSH agent may be running. Windows has no variable for its agent: ssh and Pulumi's plugin look for it at a fixed named pipe,
 * and only a login shows whether it answers.
 */
export function mayHaveSshAgent(): boolean {
  return process.platform === "win32" || Boolean(process.env["SSH_AUTH_SOCK"]);
}

/** The error message for a command that is about to connect with `ssh.agent` but has no agent; `undefined` if one may be running. */
export function missingSshAgent(): string | undefined {
  return mayHaveSshAgent()
    ? undefined
    : 'ssh.agent is set, but no SSH agent is running ($SSH_AUTH_SOCK is not set)\n  fix: start one and add your key with `eval "$(ssh-agent)" && ssh-add`, then try again';
}
