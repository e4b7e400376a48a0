// Works out each host's SSH login (server, user and expected host key) from the stack file and the user's known_hosts file.
import type { Problem } from "../common/problem";
import { hostsOf, type HostEntry } from "../facts/topology";
import type { HostSpec, Spec } from "../schema/spec";
import { findHostKeys, knownHostsName } from "./knownHosts";
import { readLocalFile, tooLargeMessage, whyUnreadable } from "./readLocalFile";
import { shellPath } from "./shellPath";

/** How to log in to a host by SSH. */
export interface SshLogin {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The expected host key, such as `ssh-ed25519 AAAA…`; `undefined` if it is not checked, or not known yet (`trustOnFirstUse`). */
  readonly hostKey: string | undefined;
}

/** Returns the logins of all hosts, by name, and the login of the jump host, which the stack file calls `bastion`. */
export function loginsOf(spec: Spec): {
  readonly logins: ReadonlyMap<string, SshLogin>;
  readonly bastion: SshLogin | undefined;
} {
  const { ssh } = spec;
  const keyOf = hostKeyFinder(ssh, hostsOf(spec));
  const bastion = bastionOf(ssh);
  const login = (host: HostSpec): SshLogin => {
    const server = sshServerOf(ssh, host);
    const hostKey = host.ssh?.hostKey ?? keyOf(server);
    return { ...server, user: host.ssh?.user ?? ssh.user, hostKey };
  };
  return {
    logins: new Map(hostsOf(spec).map((host) => [host.name, login(host)])),
    bastion: bastion && { ...bastion, hostKey: ssh.bastion?.hostKey ?? keyOf(bastion) },
  };
}

/** Reports hosts whose host key is unknown, each with the command that gets the key. */
export function hostKeyProblems({
  ssh,
  hosts,
}: Pick<Spec, "ssh"> & { readonly hosts: readonly HostEntry[] }): Problem[] {
  if (!usesKnownHosts(ssh)) return [];
  // Of all reasons why known_hosts cannot be read, only its size is reported. Otherwise, as when it is missing, it counts as empty, and
  // the command that is advised below creates it.
  const unreadable = whyUnreadable(ssh.knownHosts);
  const isTooLarge = unreadable === tooLargeMessage(ssh.knownHosts);
  if (isTooLarge) return [{ path: "ssh.knownHosts", message: unreadable }];
  const keyOf = hostKeyFinder(
    ssh,
    hosts.map(({ host }) => host),
  );
  // A host needs no key in known_hosts if its entry has the key, or if it is never contacted: it is lost (`gone`) or in maintenance.
  const hostsThatNeedKey = hosts.filter(
    ({ host }) => host.ssh?.hostKey === undefined && !host.gone && !host.maintenance,
  );
  // `path` is the place in the stack file that a problem points to. `scanFrom` is the jump host, if the key must be fetched from there.
  const missingKeyProblems = (
    path: string,
    { host, port }: Pick<SshLogin, "host" | "port">,
    scanFrom?: Pick<SshLogin, "host" | "port" | "user">,
  ): Problem[] => {
    if (keyOf({ host, port }) !== undefined) return [];
    const command = `${keyScan({ host, port }, scanFrom)} >> ${shellPath(ssh.knownHosts)}`;
    const message = `${ssh.knownHosts} has no ed25519 key for ${host} port ${port}; add it with \`${command}\`, and compare its fingerprint with the one on the machine's console`;
    return [{ path, message }];
  };
  const { bastion } = ssh;
  const needsBastionKey = bastion !== undefined && bastion.hostKey === undefined;
  return [
    ...(needsBastionKey ? missingKeyProblems("ssh.bastion", bastion) : []),
    ...hostsThatNeedKey.flatMap(({ path, host }) =>
      missingKeyProblems(path, sshServerOf(ssh, host), bastionOf(ssh)),
    ),
  ];
}

/** How to log in to the jump host. */
function bastionOf({
  bastion,
  user,
}: Spec["ssh"]): Pick<SshLogin, "host" | "port" | "user"> | undefined {
  return bastion && { host: bastion.host, port: bastion.port, user: bastion.user ?? user };
}

/**
 * The command that prints a host's key.
 *
 * @param bastion the jump host on which the command runs, if the host can only be reached from there.
 */
export function keyScan(
  { host, port }: Pick<SshLogin, "host" | "port">,
  bastion?: Pick<SshLogin, "host" | "port" | "user">,
): string {
  const onBastion =
    bastion === undefined ? "" : `ssh -p ${bastion.port} ${bastion.user}@${bastion.host} `;
  return `${onBastion}ssh-keyscan -t ed25519 -p ${port} ${host}`;
}

/** Where a host is reached by SSH. */
export function sshServerOf(
  ssh: Spec["ssh"],
  { address, ssh: hostSsh }: HostSpec,
): Pick<SshLogin, "host" | "port"> {
  return { host: hostSsh?.host ?? address, port: hostSsh?.port ?? ssh.port };
}

/** `trustOnFirstUse` ignores known_hosts: providers give new machines the addresses of old machines, whose keys may still be in it. */
function usesKnownHosts({ checkHostKeys, trustOnFirstUse }: Spec["ssh"]): boolean {
  return checkHostKeys && !trustOnFirstUse;
}

/** Returns a function that gives a server's key from known_hosts. It knows the jump host, and the hosts without a key in their entries. */
function hostKeyFinder(
  ssh: Spec["ssh"],
  hosts: readonly HostSpec[],
): (server: Pick<SshLogin, "host" | "port">) => string | undefined {
  const text = usesKnownHosts(ssh) ? (readLocalFile(ssh.knownHosts) ?? "") : "";
  const servers = hosts
    .filter((host) => host.ssh?.hostKey === undefined)
    .map((host) => sshServerOf(ssh, host));
  const keys = findHostKeys(text, [...(ssh.bastion ? [ssh.bastion] : []), ...servers]);
  return ({ host, port }) => keys.get(knownHostsName(host, port));
}

/** Returns the login of the host with this name. @throws Error if there is no such host. */
export function loginOf(
  { logins }: { readonly logins: ReadonlyMap<string, SshLogin> },
  hostName: string,
): SshLogin {
  const login = logins.get(hostName);
  if (login === undefined) throw new Error(`no SSH login is known for ${hostName}`);
  return login;
}
