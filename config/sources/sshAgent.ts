/**
 * Whether an SSH agent may be running. Windows has no variable for its agent: ssh and Pulumi's plugin look for it at a fixed named pipe,
 * and only a login shows whether it answers.
 */
export function mayHaveSshAgent(): boolean {
  return process.platform === "win32" || Boolean(process.env["SSH_AUTH_SOCK"]);
}
