// The first contact with the hosts of a new stack, for commands such as `kubeadm-ha init`. The survey resolves each host with ssh's
// configuration, logs in to the jump host, fetches the host keys, finds a private key that works, and reads each host's facts.
//
// A host appears here in three forms: a `Target` is what the user has typed, a `Server` adds what ssh's configuration says about it, and an
// `SshLogin` has the trusted host key too. "Bastion" is the stack file's word for the jump host.
import { Failure } from "../../../config/common/failure";
import { ssh } from "../../../config/schema/ssh";
import { linuxUser, localPath, machineAddress, port } from "../../../config/schema/values";
import type { SshLogin } from "../../../config/sources/logins";
import { forAllHosts } from "../hosts/pool";
import type { SshResult } from "../hosts/sshClient";
import { withProgress } from "../terminal/progress";
import { cannotConnect, type SshRoute, type Connections } from "./connections";
import { factsScript, parseFacts, type SurveyFacts } from "./facts";
import { trustedKeys } from "./hostKeys";
import { loginRefusal, type Identities } from "./loginAdvice";
import { keyText, loginKeys, requireNoDeadAgent, type LoginKey } from "./loginKeys";
import type { Overrides } from "./overrides";
import type { Questions } from "./questions";
import { resolveTarget, type Server, type SshTarget } from "./sshConfig";
import { targetText, type Target, type WantedHost } from "./target";

const usualLoginFix =
  "name the user (USER@ADDRESS, or --set ssh.user=USER), choose a key with --ssh-key or --ssh-agent, or add the key with `ssh-copy-id`; all hosts and the jump host must accept the same key";

/** A host after the first login. */
export interface SurveyedHost extends WantedHost {
  readonly login: SshLogin;
  readonly facts: SurveyFacts;
}

/** The hosts, and the private key and jump host (`access`) that have worked for all of them. The first host decides which key is used. */
export interface Survey {
  readonly hosts: readonly SurveyedHost[];
  readonly access: SshRoute;
}

/** What every stage of setting up a stack works with. */
export interface SetupContext {
  /** Runs commands over SSH. */
  readonly connections: Connections;
  /** Asks the user, for example whether to trust a host key. */
  readonly questions: Questions;
  /** The settings from `--set` and `--settings`. */
  readonly overrides: Overrides;
}

/** The private keys to try, and what the user's own `ssh` would offer to the servers, for the advice after a refusal. */
interface Candidates {
  readonly keys: readonly LoginKey[];
  readonly identities: readonly Identities[];
}

/**
 * Finds out how to log in to the hosts, and asks each about itself.
 *
 * @param jump the option `--jump`, if the user has given it.
 * @throws Failure with the problems of all hosts.
 */
export async function survey(
  wanted: readonly WantedHost[],
  jump: Target | undefined,
  context: SetupContext,
): Promise<Survey> {
  const { overrides } = context;
  const resolved = await resolveAll(wanted, overrides);
  // Each host is paired with its own jump host: the one from an imported file, or else the one from ssh's configuration.
  const jumps = resolved.map((host) => [host.server, host.jump ?? host.server.jump] as const);
  const jumpServer = await jumpServerOf(jump, jumps, overrides);
  const chosenFile = overrides.get("ssh.privateKeyFile", localPath);
  const namedFiles = [chosenFile, ...wanted.map(({ keyFile }) => keyFile)].flatMap(
    (file) => file ?? [],
  );
  const servers = [...resolved.map(({ server }) => server), ...(jumpServer ? [jumpServer] : [])];
  const identities = servers.map((one) => ({ ...one, keyFiles: [...namedFiles, ...one.keyFiles] }));
  await requireNoDeadAgent(identities);
  const candidates = { keys: loginKeys(identities, overrides), identities };
  const jumpAccess = jumpServer && (await enterJumpHost(jumpServer, candidates, context));
  return logIn(
    resolved,
    { keyFile: jumpAccess?.keyFile, bastion: jumpAccess?.bastion },
    candidates,
    context,
  );
}

/** Asks further hosts about themselves, with the key and the jump host that have worked for others. */
export async function surveyMore(
  wanted: readonly WantedHost[],
  access: SshRoute,
  context: SetupContext,
): Promise<Survey> {
  const resolved = await resolveAll(wanted, context.overrides);
  const identities = resolved.map(({ server }) => server);
  return logIn(resolved, access, { keys: [access.keyFile], identities }, context);
}

type ResolvedHost = WantedHost & { readonly server: Server };

async function resolveAll(
  wanted: readonly WantedHost[],
  overrides: Overrides,
): Promise<ResolvedHost[]> {
  const resolved = await forAllHosts(wanted, async (host) => ({
    ...host,
    server: await resolveServer(host.target, overrides),
  }));
  requireDistinct(resolved.map(({ server }) => server));
  return resolved;
}

/**
 * Fetches the hosts' host keys, picks a private key, and reads each host's facts.
 *
 * @param jumpAccess the jump host, and the private key that it has accepted. Without a jump host, its `bastion` is `undefined`.
 */
async function logIn(
  resolved: readonly ResolvedHost[],
  jumpAccess: SshRoute,
  candidates: Candidates,
  { connections, questions, overrides }: SetupContext,
): Promise<Survey> {
  const { keys, identities } = candidates;
  const { bastion } = jumpAccess;
  const servers = resolved.map(({ server }) => server);
  const hostKeys = await trustedKeys(servers, jumpAccess, connections, questions);
  const hosts = resolved.map(({ server, ...host }, i) => ({
    ...host,
    login: loginOf(server, hostKeys[i]),
  }));

  // The script that prints the facts also looks at the load balancers' virtual IP, if the user has chosen one.
  const virtualIp = overrides.get("loadBalancer.virtualIp", machineAddress);
  const readFacts = async (): Promise<Survey> => {
    // A server may ban a client after several refused logins, so the keys are tried on the first host only. A single key needs no trial.
    const [first] = hosts;
    const keyFile =
      keys.length === 1 || first === undefined
        ? keys[0]
        : await acceptedKey(first.login, bastion, candidates, connections);
    const access = { keyFile, bastion };
    const refusal = (login: SshLogin, stderr: string): Failure =>
      loginRefusal(login, new Map([[keyText(keyFile), stderr]]), identities, usualLoginFix);
    const surveyed = await forAllHosts(hosts, async (host) => ({
      ...host,
      facts: await factsAt(host.login, access, connections, refusal, virtualIp),
    }));
    return { hosts: surveyed, access };
  };
  return withProgress("logging in", readFacts());
}

/**
 * Logs in to a host, and reads its facts.
 *
 * @param refusal makes the error for a refused login from what ssh has printed.
 * @throws Failure if the login fails.
 */
export async function factsAt(
  login: SshLogin,
  access: SshRoute,
  connections: Connections,
  refusal: (login: SshLogin, stderr: string) => Failure,
  virtualIp?: string,
): Promise<SurveyFacts> {
  const result = await connections.run(access, login, factsScript(virtualIp));
  if (isRefusal(result)) throw refusal(login, result.stderr);
  if (result.code === 255) throw cannotConnect(access, login, result.stderr);
  return factsOf(login, result, virtualIp);
}

/** Completes a target with the user's settings, and then with ssh's configuration. */
async function resolveServer(target: Target, overrides: Overrides): Promise<Server> {
  const server = await resolveTarget({
    host: target.host,
    user: target.user ?? overrides.get("ssh.user", linuxUser),
    port: target.port ?? overrides.get("ssh.port", port),
  });
  return withKnownHosts(server, overrides);
}

/** If the setting `ssh.knownHosts` names a file, that file replaces the known_hosts files of ssh's configuration. */
function withKnownHosts(server: Server, overrides: Overrides): Server {
  const file = overrides.get("ssh.knownHosts", localPath);
  return { ...server, knownHostsFiles: file === undefined ? server.knownHostsFiles : [file] };
}

function requireDistinct(servers: readonly Server[]): void {
  const names = servers.map(({ host, port }) => targetText({ host, port }));
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined) throw new Failure(`${twice} is named twice`, "name each host once");
}

/**
 * Chooses the jump host. A stack has at most one, for all its hosts. `--jump` wins over the setting `ssh.bastion`, which wins over the
 * hosts' own jump hosts.
 *
 * @param jumps each host with its own jump host. A string in its place names an ssh option that Pulumi lacks, such as `ProxyCommand`.
 * @throws Failure if a host needs such an option, or if the hosts have different jump hosts.
 */
async function jumpServerOf(
  jumpOption: Target | undefined,
  jumps: readonly (readonly [Server, Server["jump"]])[],
  overrides: Overrides,
): Promise<Server | undefined> {
  const fix = "name one jump host for all hosts with --jump";
  const bastionSetting = overrides.get("ssh.bastion", ssh.shape.bastion);
  // If `ssh.bastion` names no user, the jump host gets the same user as the other hosts.
  const [firstServer] = jumps.map(([server]) => server);
  const user = bastionSetting?.user ?? overrides.get("ssh.user", linuxUser) ?? firstServer?.user;
  const chosenByUser = jumpOption ?? (bastionSetting && { ...bastionSetting, user });
  const targets = jumps.flatMap<SshTarget>(([server, hostsJump]) => {
    const target = chosenByUser ?? hostsJump;
    const isUnsupportedOption = typeof target === "string";
    if (!isUnsupportedOption) return target ?? [];
    throw new Failure(
      `${targetText(server)}: Pulumi cannot follow its ${target}, only a single jump host`,
      fix,
    );
  });
  const distinctTargets = new Map(targets.map((jump) => [targetText(jump), jump]));
  const [target, ...others] = distinctTargets.values();
  if (target === undefined) return undefined;
  if (others.length > 0) {
    const all = [target, ...others].map(targetText).join(", ");
    throw new Failure(`the hosts have different jump hosts: ${all}`, fix);
  }
  const server = await resolveTarget(target);
  if (chosenByUser === undefined && server.jump !== undefined) {
    const problem = "ssh reaches this jump host through another, and Pulumi can only follow one";
    throw new Failure(`${targetText(server)}: ${problem}`, fix);
  }
  return withKnownHosts(server, overrides);
}

/** Logs in to the jump host. Only then can the other hosts be asked for their host keys. */
async function enterJumpHost(
  server: Server,
  candidates: Candidates,
  { connections, questions, overrides }: SetupContext,
): Promise<SshRoute> {
  const direct = { keyFile: undefined, bastion: undefined };
  // If the settings have the jump host's host key, the user is not asked whether to trust it.
  const pinned = overrides.get("ssh.bastion", ssh.shape.bastion)?.hostKey;
  const hostKey = pinned ?? (await trustedKeys([server], direct, connections, questions))[0];
  const bastion = loginOf(server, hostKey);
  return { keyFile: await acceptedKey(bastion, undefined, candidates, connections), bastion };
}

/** Returns the first private key that the server does not refuse. Other failures are ignored, because a jump host may offer no shell. */
async function acceptedKey(
  login: SshLogin,
  bastion: SshLogin | undefined,
  { keys, identities }: Candidates,
  connections: Connections,
): Promise<LoginKey> {
  const refusals = new Map<string, string>();
  for (const keyFile of keys) {
    const result = await connections.run({ keyFile, bastion }, login, "");
    if (!isRefusal(result)) return keyFile;
    refusals.set(keyText(keyFile), result.stderr);
  }
  throw loginRefusal(login, refusals, identities, usualLoginFix);
}

function isRefusal({ code, stderr }: SshResult): boolean {
  return code === 255 && /Permission denied \(|Too many authentication failures/.test(stderr);
}

/** Parses the output of the script that prints the facts. @throws Failure if it has no address, as when the script has not run. */
function factsOf(login: SshLogin, result: SshResult, virtualIp: string | undefined): SurveyFacts {
  const facts = parseFacts(result.stdout, virtualIp);
  if (facts.addresses.length > 0) return facts;
  // Without a host name, the script has not run. Cloud images, for example, answer a login as root with the name of the right user. So the
  // message then also quotes the standard output.
  const answer = facts.hostname === "" ? `${result.stdout}${result.stderr}` : result.stderr;
  throw new Failure(
    `${targetText(login)}: the host names no IPv4 address${answer.trim() && `; it says: ${answer.trim()}`}`,
    "check that this user can run bash there, and that `ip -4 address` shows one",
  );
}

function loginOf({ host, port, user }: Server, hostKey: string | undefined): SshLogin {
  return { host, port, user, hostKey };
}
