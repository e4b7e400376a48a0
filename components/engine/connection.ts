import type { types } from "@pulumi/command";

import type { ClusterConfig } from "../../config/clusterConfig";
import { loginOf, type SshLogin } from "../../config/sources/logins";
import { shortestKey } from "../../config/sources/sshPrivateKey";

/** Seconds in which a TCP connection must come about. */
const perDialTimeout = 10;

/**
 * The SSH connection of a host, by way of the stack's jump host where there is one.
 *
 * @param dialErrorLimit how often the plugin retries a failed connection. It also retries refused logins, and fail2ban bans after
 *   five. So by default `ConnectionHooks` retry instead, where that may help.
 */
export function connectionOf(
  config: Pick<ClusterConfig, "logins" | "bastion" | "sshPrivateKey" | "shortensKey">,
  hostName: string,
  dialErrorLimit = 0,
): types.input.remote.ConnectionArgs {
  const { bastion, sshPrivateKey, shortensKey } = config;
  const login = loginOf(config, hostName);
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
