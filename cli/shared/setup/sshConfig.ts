// Looks a host up in the user's configuration of ssh, such as ~/.ssh/config, when a new stack file is written.
import { Failure } from "../../../config/common/failure";
import { hostOrAddress, linuxUser } from "../../../config/schema/values";
import { runSsh } from "../hosts/sshClient";
import { jumpIn } from "./jumpOption";
import { targetText, type Target } from "./target";

/** An SSH server with what the user's configuration of ssh says about it. */
export interface Server {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The private keys that ssh would try. They need not exist. */
  readonly keyFiles: readonly string[];
  readonly knownHostsFiles: readonly string[];
  /** The server's name in the known_hosts files, if that is not its address. */
  readonly hostKeyAlias: string | undefined;
  /** The jump host; or the name of an option, such as `ProxyCommand`, if ssh gets there in a way that Pulumi cannot follow. */
  readonly jump: Target | string | undefined;
}

/**
 * Resolves aliases and defaults with `ssh -G`. Pulumi does not read ssh's configuration, so the stack file gets the results.
 *
 * @throws Failure if the result cannot stand in a stack file.
 */
export async function resolveTarget(target: Target): Promise<Server> {
  const user = target.user === undefined ? [] : ["-l", target.user];
  const port = target.port === undefined ? [] : ["-p", String(target.port)];
  const { code, stdout, stderr } = await runSsh(["-G", ...user, ...port, "--", target.host], "");
  if (code !== 0) throw new Failure(`${targetText(target)}: ssh -G has failed: ${stderr.trim()}`);
  const valuesOf = (key: string): string[] =>
    stdout
      .split(/\r?\n/)
      .flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));
  const firstValueOf = (key: string): string | undefined =>
    valuesOf(key).find((value) => value !== "none");
  const server = {
    host: (firstValueOf("hostname") ?? "").toLowerCase(),
    port: Number(firstValueOf("port")),
    user: firstValueOf("user") ?? "",
    keyFiles: valuesOf("identityfile"),
    knownHostsFiles: [
      ...valuesOf("userknownhostsfile"),
      ...valuesOf("globalknownhostsfile"),
    ].flatMap(
      // The names are separated by spaces, and may contain some. On Windows they begin with a drive or a placeholder.
      (files) => files.split(/ (?=[/~]|[A-Za-z]:[\\/]|__PROGRAMDATA__)/),
    ),
    hostKeyAlias: firstValueOf("hostkeyalias"),
    jump: jumpIn({
      proxyJump: firstValueOf("proxyjump"),
      proxyCommand: firstValueOf("proxycommand"),
    }),
  };
  for (const [schema, value] of [
    [hostOrAddress, server.host],
    [linuxUser, server.user],
  ] as const) {
    const problem = schema.safeParse(value).error?.issues[0]?.message;
    if (problem !== undefined) throw new Failure(`${targetText(target)}: ${value} ${problem}`);
  }
  return server;
}
