// Looks at the machine that is to take a lost host's place, and works out what changes in that host's entry.
import { Failure } from "../../../config/common/failure";
import { ipv6AddressOf } from "../../../config/facts/dualStack";
import { managedLoadBalancerOf, type HostEntry } from "../../../config/facts/topology";
import { loginOf, type SshLogin } from "../../../config/sources/logins";
import type { Change } from "../../shared/project/editedText";
import { successorAddress } from "../../shared/setup/addresses";
import { Connections, type SshRoute } from "../../shared/setup/connections";
import { fingerprint, requireEd25519 } from "../../shared/setup/hostKeys";
import { loginRefusal } from "../../shared/setup/loginAdvice";
import { requireNoDeadAgent } from "../../shared/setup/loginKeys";
import { resolveTarget } from "../../shared/setup/sshConfig";
import { factsAt } from "../../shared/setup/survey";
import { parseTarget, targetText } from "../../shared/setup/target";
import { confirm } from "../../shared/terminal/confirm";
import { say } from "../../shared/terminal/print";
import { entryChange, type Site } from "./site";

/** A machine for a host, as the user has described it. */
export interface Successor {
  readonly entry: HostEntry;
  /** `[USER@]HOST[:PORT]`. Default: the entry's login. */
  readonly login?: string | undefined;
  /** The machine's host key, or its fingerprint. */
  readonly hostKey?: string | undefined;
}

let connections: Connections | undefined;

/** Returns what reaches machines that the stack does not know yet, with the stack's private key and jump host. */
export function wayToNewMachines({ stack, hosts }: Site): [SshRoute, Connections] {
  connections ??= new Connections();
  return [{ keyFile: hosts.keyFile, bastion: stack.settings.bastion }, connections];
}

/** Returns the successor's login, and whether the entry has that server already. Its host key is the one that the stack knows there. */
export async function loginOfSuccessor(
  { stack: { settings } }: Site,
  { entry, login }: Successor,
): Promise<SshLogin & { readonly isInEntry: boolean }> {
  const present = loginOf(settings, entry.host.name);
  if (login === undefined) return { ...present, isInEntry: true };
  const target = parseTarget(login);
  const { ssh } = settings.spec;
  const { host, port, user } = await resolveTarget({
    host: target.host,
    user: target.user ?? ssh.user,
    port: target.port ?? (ssh.port === 22 ? undefined : ssh.port),
  });
  const isInEntry = host === present.host && port === present.port;
  return { host, port, user, hostKey: isInEntry ? present.hostKey : undefined, isInEntry };
}

/**
 * Shows the machine's fingerprint, logs in, and returns the changes of the entry.
 *
 * @param keyOption how the user names this machine's key on the command line, up to the key.
 * @throws Failure if the machine does not answer, or its key is not trusted.
 */
export async function successorChanges(
  site: Site,
  successor: Successor,
  keyOption: string,
): Promise<Change[]> {
  const { entry } = successor;
  const { spec } = site.stack.settings;
  await requireNoDeadAgent([]);
  const known = await loginOfSuccessor(site, successor);
  const hostKey = spec.ssh.checkHostKeys
    ? await trustedKey(site, successor, known, keyOption)
    : undefined;
  const login = { ...known, hostKey };
  const facts = await factsAt(login, ...wayToNewMachines(site), refusal);
  const virtualIp = managedLoadBalancerOf(spec)?.virtualIp;
  const former = entry.host.address;
  const machine = { target: login, role: entry.role, login, facts };
  const own = successorAddress(machine, former, virtualIp);
  const address = own?.address ?? login.host;
  const formerIpv6 = ipv6AddressOf(entry.host);
  const ipv6 =
    facts.ipv6Addresses.find((one) => one.address === formerIpv6) ??
    facts.ipv6Addresses.find(({ device }) => device === own?.device);
  const unless = <T>(usual: T, value: T): T | undefined => (value === usual ? undefined : value);
  const { ssh, generation, gone, maintenance } = entry.host;
  const values: [keys: string[], was: unknown, is: unknown][] = [
    [["address"], former, address],
    [["ipv6Address"], formerIpv6, formerIpv6 && (ipv6?.address ?? formerIpv6)],
    [
      ["ssh", "hostKey"],
      ssh?.hostKey,
      unless(known.hostKey, hostKey) ?? (known.isInEntry ? ssh?.hostKey : undefined),
    ],
    [["ssh", "host"], ssh?.host, unless(address, login.host)],
    [["ssh", "port"], ssh?.port, unless(spec.ssh.port, login.port)],
    [["ssh", "user"], ssh?.user, unless(spec.ssh.user, login.user)],
    [["gone"], gone || undefined, undefined],
    [["maintenance"], maintenance || undefined, undefined],
  ];
  const changes = values.flatMap(([keys, was, is]) =>
    was === is ? [] : entryChange(entry, keys, is),
  );
  // A machine from the old one's image has its host key and its machine-id, so only `generation` tells a run that it is new.
  if (changes.length === 0 && hasUnusedGeneration(site, entry)) return [];
  return [...changes, entryChange(entry, ["generation"], generation + 1)];
}

function refusal(login: SshLogin, stderr: string): Failure {
  const fix = `make that machine accept the stack's key for the user ${login.user}, as the other hosts do, or name another user`;
  return loginRefusal(login, new Map([["the stack's key", stderr]]), [], fix);
}

/** Whether no step has succeeded with the entry's generation. Each step waits for the preflight; a host that was gone has only a teardown. */
function hasUnusedGeneration({ state }: Site, { host: { name, generation } }: HostEntry): boolean {
  const first = state.registered(`${name}-preflight`) ?? state.registered(`${name}-teardown`);
  return Number(first?.GENERATION ?? generation) < generation;
}

/** Fetches the machine's host key. Unless the stack knows it, the user must name it, or confirm it in a terminal. */
async function trustedKey(
  site: Site,
  { entry: { host }, hostKey: named }: Successor,
  login: SshLogin,
  keyOption: string,
): Promise<string> {
  const [route, ssh] = wayToNewMachines(site);
  const machine = targetText(login);
  const key = requireEd25519(login, await ssh.scan(route, login, "ssh-ed25519"));
  const print = fingerprint(key);
  const compare =
    "compare it with `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on that machine's console";
  const isKey = (text = ""): boolean =>
    text.trim() === print || text.split(/\s+/).includes(key.split(" ")[1] ?? key);
  if (named !== undefined && !isKey(named))
    throw new Failure(
      `${machine} has the host key ${print}, and not the one that you have named; nothing was changed`,
      compare,
    );
  say(`The machine for ${host.name}, ${machine}, has the host key ${print}.`);
  if (isKey(named ?? login.hostKey) || site.options.dryRun) return key;
  if (site.options.yes || !process.stdin.isTTY)
    throw new Failure(
      "that host key is unknown; nothing was changed",
      `${compare}, and add ${keyOption}${print}`,
    );
  await confirm({
    cluster: site.stack.settings.spec,
    question: `Please ${compare}. Is it the same?`,
  });
  return key;
}
