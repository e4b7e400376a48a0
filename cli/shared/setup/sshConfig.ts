// Looks a host up in the user's configuration of ssh, such as ~/.ssh/config, when a new stack file is written.
import { homedir, userInfo } from "node:os";

import { Failure } from "../../../config/common/failure";
import { hostOrAddress, linuxUser } from "../../../config/schema/values";
import { runSsh } from "../hosts/sshClient";
import { jumpIn } from "./jumpOption";
import { targetText, type Target } from "./target";
import { wordsOf } from "./words";

/** A server to look up. A jump host from a ProxyCommand has the arguments of that command's `ssh`, which may name a key or a configuration. */
export type SshTarget = Target & { readonly sshArguments?: readonly string[] };

/** An SSH server with what the user's configuration of ssh says about it. */
export interface Server {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The private keys that ssh would try. They need not exist. */
  readonly keyFiles: readonly string[];
  /** The values of CertificateFile. */
  readonly certificateFiles: readonly string[];
  /** The socket that IdentityAgent names; `undefined` if ssh uses $SSH_AUTH_SOCK, or no agent. */
  readonly agent: string | undefined;
  readonly knownHostsFiles: readonly string[];
  /** The server's name in the known_hosts files, if that is not its address. */
  readonly hostKeyAlias: string | undefined;
  /**
   * The jump host; `undefined` without one. A string means that ssh gets there in a way that Pulumi cannot follow, and is the name of the
   * option that says so, such as `ProxyCommand`.
   */
  readonly jump: SshTarget | string | undefined;
}

/**
 * Resolves aliases and defaults with `ssh -G`. Pulumi does not read ssh's configuration, so the stack file gets the results.
 *
 * @param target a host as the user has typed it: a name, an address or an alias, and perhaps a user and a port.
 * @throws Failure if ssh fails, or if a stack file does not accept the resulting host or user.
 */
export async function resolveTarget(target: SshTarget): Promise<Server> {
  const user = target.user === undefined ? [] : ["-l", target.user];
  const port = target.port === undefined ? [] : ["-p", String(target.port)];
  // `ssh -G` does not connect. It prints a line `key value` for each effective option.
  const args = target.sshArguments ?? [...user, ...port, "--", target.host];
  const { code, stdout, stderr } = await runSsh(["-G", ...args], "");
  if (code !== 0) throw new Failure(`${targetText(target)}: ssh -G has failed: ${stderr.trim()}`);
  const valuesOf = (key: string): string[] =>
    stdout
      .split(/\r?\n/)
      .flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));
  // ssh's value "none" means that the option is turned off.
  const firstValueOf = (key: string): string | undefined =>
    valuesOf(key).find((value) => value !== "none");
  const login = {
    host: (firstValueOf("hostname") ?? "").toLowerCase(),
    port: Number(firstValueOf("port")),
    user: firstValueOf("user") ?? "",
  };
  const expand = (text: string): string => withoutTokens(text, login, target.host);
  const agent = firstValueOf("identityagent")?.replace(
    /^(SSH_AUTH_SOCK|\$\w+)$/,
    (name) => process.env[name.replace("$", "")] ?? "",
  );
  const [proxyJump, proxyCommand] = [firstValueOf("proxyjump"), firstValueOf("proxycommand")].map(
    (value) => value && expand(value),
  );
  const jump = jumpIn({ proxyJump, proxyCommand });
  const sshArguments = wordsOf(proxyCommand ?? "")
    ?.slice(1)
    .map((word) => word.replace(/^~(?=\/)/, homedir()));
  const server = {
    ...login,
    keyFiles: valuesOf("identityfile").map(expand),
    certificateFiles: valuesOf("certificatefile").map(expand),
    agent: agent || undefined,
    knownHostsFiles: [
      ...valuesOf("userknownhostsfile"),
      ...valuesOf("globalknownhostsfile"),
    ].flatMap(
      // One line lists several paths with spaces between them, and a path may contain spaces too. So the line is only split where a new
      // path begins: at `/` or `~`, and on Windows at a drive letter or at `__PROGRAMDATA__`.
      (files) => files.split(/ (?=[/~]|[A-Za-z]:[\\/]|__PROGRAMDATA__)/),
    ),
    hostKeyAlias: firstValueOf("hostkeyalias"),
    jump: typeof jump === "object" && sshArguments?.length ? { ...jump, sshArguments } : jump,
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

/** Replaces the usual tokens, such as `%h`, and variables. `ssh -G` leaves them in the paths of keys, and in ProxyCommand. */
function withoutTokens(
  text: string,
  { host, port, user }: Required<Target>,
  alias: string,
): string {
  return text.replace(/%(.)|\$\{?(\w+)\}?/g, (token, letter?: string, variable: string = "") => {
    if (letter === undefined) return process.env[variable] ?? token;
    if (letter === "u") return userInfo().username;
    return String({ "%": "%", d: homedir(), h: host, n: alias, p: port, r: user }[letter] ?? token);
  });
}
