import type { types } from "@pulumi/command";

import type { ClusterConfig } from "../../config/clusterConfig";
import { loginOf, type SshLogin } from "../../config/sources/logins";
import { shortestKey } from "../../config/sources/sshPrivateKey";

/** The time limit for opening a TCP connection, in seconds. */
const perDialTimeout = 10;

/**
 * Returns the command plugin's settings for the SSH connection to a host, through the stack's jump host if there is one.
 *
 * @param dialErrorLimit how often the plugin retries a failed connection. The plugin also retries refused logins, and fail2ban bans a
 *   client after five of them. So the default is 0, and `ConnectionHooks` retries only the failures that may be temporary.
 */
export function connectionOf(
  config: Pick<ClusterConfig, "logins" | "bastion" | "sshPrivateKey" | "shortensKey">,
  hostName: string,
  dialErrorLimit = 0,
): types.input.remote.ConnectionArgs {
  const { bastion, sshPrivateKey, shortensKey } = config;
  const login = loginOf(config, hostName);
  // Every Command stores a copy of the key in the state, so `shortestKey` saves space by rewriting it in its most compact format.
  const privateKey = shortensKey === true ? sshPrivateKey?.apply(shortestKey) : sshPrivateKey;
  const connection = ({
    host,
    port,
    user,
    hostKey,
  }: SshLogin): types.input.remote.ConnectionArgs => ({
    host,
    port,
    user,
    ...(privateKey !== undefined && { privateKey }),
    ...(hostKey !== undefined && { hostKey }),
    dialErrorLimit,
    perDialTimeout,
  });
  return { ...connection(login), ...(bastion !== undefined && { proxy: connection(bastion) }) };
}
