import type { SshLogin } from "../../config/sources/logins";
import { shellQuote } from "../text/assignments";

/** What `ssh` needs besides a login. It does not read the user's configuration, because Pulumi does not either. */
export interface SshAccess {
  /** The file with the keys of the hosts. */
  readonly knownHosts: string;
  /** The file with the private key; `undefined` with an SSH agent. */
  readonly key: string | undefined;
  readonly bastion: SshLogin | undefined;
}

/** The arguments of `ssh` for a login, up to the command. */
export function sshArguments(access: SshAccess, login: SshLogin): string[] {
  const { bastion } = access;
  const jump = bastion && ["ssh", ...options(access, bastion), "-W", "[%h]:%p", bastion.host];
  return [
    ...options(access, login),
    ...(jump === undefined ? [] : ["-o", `ProxyCommand=${jump.map(shellQuote).join(" ")}`]),
    login.host,
  ];
}

function options({ knownHosts, key }: SshAccess, { user, port, hostKey }: SshLogin): string[] {
  return [
    "-F",
    "none",
    "-o",
    "BatchMode=yes",
    "-o",
    "ConnectTimeout=10",
    "-o",
    "LogLevel=ERROR",
    // Steps are silent for minutes, and a host may go down without closing its connections.
    "-o",
    "ServerAliveInterval=15",
    // This key exchange doubles the time of a login. Pulumi's own connections, which carry the cluster's keys, do not have it either.
    "-o",
    "KexAlgorithms=-sntrup761*",
    "-o",
    `UserKnownHostsFile="${knownHosts}"`,
    "-o",
    "GlobalKnownHostsFile=none",
    "-o",
    `StrictHostKeyChecking=${hostKey === undefined ? "no" : "yes"}`,
    ...(key === undefined ? [] : ["-o", "IdentitiesOnly=yes", "-i", key]),
    "-p",
    String(port),
    "-l",
    user,
  ];
}
