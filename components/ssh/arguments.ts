// Builds the command line of OpenSSH's client, for the CLI and for the cluster's lock. Pulumi's own steps use another client.
import type { SshLogin } from "../../config/sources/logins";
import { shellQuote } from "../text/assignments";

/** What `ssh` needs besides a login. */
export interface SshAccess {
  /** The path of a known_hosts file. */
  readonly knownHosts: string;
  /** The private key, from `placeLoneKey`; `undefined` with an SSH agent. */
  readonly key: string | undefined;
  /** The login of the jump host, if there is one. */
  readonly bastion: SshLogin | undefined;
}

/** Returns the arguments of `ssh` that precede the remote command. */
export function sshArguments(access: SshAccess, login: SshLogin): string[] {
  const { bastion } = access;
  // The jump host is reached by a second `ssh`, which forwards the connection (`-W`). With `-J`, that `ssh` would not get our options.
  const jump = bastion && ["ssh", ...options(access, bastion), "-W", "[%h]:%p", bastion.host];
  return [
    ...options(access, login),
    ...(jump === undefined ? [] : ["-o", `ProxyCommand=${jump.map(shellQuote).join(" ")}`]),
    login.host,
  ];
}

function options({ knownHosts, key }: SshAccess, { user, port, hostKey }: SshLogin): string[] {
  return [
    // The user's ~/.ssh/config is not read, because Pulumi does not read it either.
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
    // The key exchange sntrup761 is turned off, because it doubles the time of a login. Pulumi's own client does not use it either.
    "-o",
    "KexAlgorithms=-sntrup761*",
    "-o",
    `UserKnownHostsFile="${knownHosts}"`,
    "-o",
    "GlobalKnownHostsFile=none",
    "-o",
    // A login without a host key is the first contact, in which that key is learned. Every other login must match its known key.
    `StrictHostKeyChecking=${hostKey === undefined ? "no" : "yes"}`,
    // Pulumi offers either the key or all keys of the agent. ssh would add its default key files to the agent, and the agent to a key.
    ...(key === undefined ? ["-o", "IdentityFile=none"] : ["-o", "IdentityAgent=none", "-i", key]),
    "-p",
    String(port),
    "-l",
    user,
  ];
}
