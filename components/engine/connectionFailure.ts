// Turns the error of a failed SSH connection into a message with the host's name and a fix. The hooks in connectionHook.ts use it.
import { failureText } from "../../config/common/failure";
import type { SshLogin } from "../../config/sources/logins";
import { keyScan } from "../../config/sources/logins";
import { ownAgentCommand } from "../../config/sources/sshAgent";

/** What a message about a failed connection needs to know of a host. */
export interface SshHost {
  /** The host's name in the stack file. */
  readonly name: string;
  readonly login: SshLogin;
  /** The jump host in front of the host, if the stack has one. */
  readonly bastion?: SshLogin | undefined;
  /** Whether the login needs the SSH agent. Default: false. */
  readonly usesAgent?: boolean;
  /** Whether this is the last available host of its role. Such a host cannot get `maintenance: true`. Default: false. */
  readonly isLast?: boolean;
  /** Whether the host's entry has left the stack file. Default: false. */
  readonly isRemoved?: boolean;
}

/** The SSH server that a failure is about: the host, or its jump host. */
interface FailedServer {
  /** The words by which a message refers to the server, such as `the host at 10.0.1.11:22`. */
  readonly called: string;
  /** The entry of the stack file that has the server's address: a host's name, or `ssh.bastion`. */
  readonly place: string;
  /** The setting that has the login user. */
  readonly userKey: string;
  readonly login: SshLogin;
  /** The jump host in front of the server. */
  readonly bastion: SshLogin | undefined;
  /** The advice for a machine that stays down; `undefined` if the failed server is the jump host, or may be. */
  readonly ifDown: string | undefined;
}

/**
 * The known failures of connections. `errorPattern` matches the error of the command plugin's SSH client or of Node.js. The first match
 * counts. `what` describes the problem. `remedy` is the fix, and ends in mid-sentence because "run `pulumi up` again" is appended.
 */
const knownFailures: readonly {
  readonly errorPattern: RegExp;
  readonly what: (server: FailedServer) => string;
  readonly remedy: (server: FailedServer) => string;
}[] = [
  {
    errorPattern: /host key mismatch|key mismatch/,
    what: ({ called }) => `${called} has another SSH host key than the known one`,
    remedy: ({ login, bastion }) =>
      `check that it is the right machine: compare \`${keyScan(login, bastion)}\` with its console ` +
      '(kubeadm-ha/docs/configure/ssh.md, "A host key has changed"). Then set hostKey, or append that key to known_hosts ' +
      "(a reinstalled machine with ssh.trustOnFirstUse needs a higher generation instead), and",
  },
  {
    errorPattern: /unable to authenticate/,
    what: ({ called }) => `${called} rejects the stack's SSH key for the login user`,
    remedy: ({ login: { user }, userKey }) =>
      `add the public key to ~${user}/.ssh/authorized_keys there, or correct ${userKey} or the key (a certificate needs ssh.agent, and may have expired), and`,
  },
  {
    errorPattern: /too many authentication failures/i,
    what: ({ called }) => `${called} refuses the login after too many keys of the SSH agent`,
    remedy: () =>
      `give this shell an agent with only the right key (\`${ownAgentCommand(["KEY"])}\`), or set ssh.privateKeyFile; then`,
  },
  {
    errorPattern: /connection refused|ECONNREFUSED/,
    what: ({ called }) => `nothing accepts SSH connections: ${called}`,
    remedy: ({ place }) =>
      `check that it is up and its SSH server runs, and that the address and port of ${place} are correct; then`,
  },
  {
    errorPattern: /no such host|server misbehaving|ENOTFOUND|EAI_AGAIN/,
    what: ({ login: { host, port } }) => `the name in ${host}:${port} cannot be resolved`,
    remedy: ({ place }) => `correct the address (or ssh.host) of ${place}, and`,
  },
  {
    errorPattern: /no greeting/,
    what: ({ called }) => `${called} accepts connections, and its SSH server does not answer`,
    remedy: () =>
      "check on its console whether it is out of memory or its disk hangs, restart it, and",
  },
  {
    errorPattern:
      /subsystem request failed|version packet|failed to (stat|create) remote|failed to copy(?!.*connection lost)/,
    what: ({ called }) => `${called} does not take the scripts by SFTP`,
    remedy: () => "make room in the login user's home, or set `ssh.sftp: false`; then",
  },
  {
    errorPattern: /handshake failed|ECONNRESET/,
    what: ({ called }) => `the SSH server of ${called} closes connections before the login`,
    remedy: () =>
      "check its journal (`journalctl -u ssh`) for too many logins at once (MaxStartups) or a rule against this machine; then",
  },
  {
    // This covers all other cases in which no connection was opened.
    errorPattern: /dial tcp|after \d+ failed attempts/,
    what: ({ called }) => `${called} does not answer`,
    remedy: ({ ifDown }) =>
      `check that it is up and can be reached from here${ifDown === undefined ? "; then" : `. ${ifDown}`}`,
  },
  {
    errorPattern:
      /EOF|connection (reset|lost)|broken pipe|timed out|without exit status|use of closed network connection/,
    what: ({ called }) => `the connection to ${called} was lost; the step may still run there`,
    remedy: () =>
      "check that it is up; the next run waits for a step that still runs, and continues:",
  },
];

/**
 * Explains why a host cannot be reached: which host, what is wrong, and how to fix it. The command plugin's own message has neither
 * the host's name nor a fix.
 *
 * @param error the plugin's message.
 * @param step the step that was to run there.
 * @returns `undefined` for an unknown error, and if the step itself has failed, because its script then reports why.
 */
export function connectionFailure(host: SshHost, step: string, error: string): string | undefined {
  // This text means that the connection worked and the script failed. The script's output follows, and could match a pattern by accident.
  if (/Process exited with status/.test(error)) return undefined;
  const failure = agentFailure(error) ?? serverFailure(host, error);
  if (failure === undefined) return undefined;
  return failureText(
    `${step}: ${failure.what}`,
    `${failure.remedy} run \`pulumi up\` again`,
    host.name,
  );
}

/** Tells the user how to continue without a host. Like a `remedy`, the text ends in mid-sentence. */
function adviceIfHostStaysDown({ name, isLast = false, isRemoved = false }: SshHost): string {
  if (isRemoved) return `If ${name} stays down, put its entry back with \`gone: true\`. Then`;
  if (isLast) {
    return `No other host can take the place of ${name}: if it is permanently lost, replace the machine (kubeadm-ha/docs/repair/replacing-hosts.md). Then`;
  }
  return (
    `If ${name} is down for a while, set \`maintenance: true\` in its entry: the rest continues without it. ` +
    "If it is permanently lost, set `gone: true`. Then"
  );
}

/**
 * Whether a retry may help and is safe: nothing has run on the host yet, and the login was not refused.
 *
 * @param error the plugin's message.
 */
export function isRetryable(error: string): boolean {
  // The plugin only says "after N failed attempts" if it could not connect or log in.
  const failedToConnect = /after \d+ failed attempts/.test(error);
  const hasRun = /Process exited with status/i.test(error);
  const failedToAuthenticate = /unable to authenticate|too many authentication|key mismatch/i.test(
    error,
  );
  return failedToConnect && !hasRun && !failedToAuthenticate;
}

/** Explains a failure to reach the SSH agent's socket. The plugin contacts an agent if there is one, even when it has a private key. */
function agentFailure(error: string): { what: string; remedy: string } | undefined {
  if (!/dial unix/.test(error)) return undefined;
  return {
    what: "the SSH agent at $SSH_AUTH_SOCK does not answer",
    remedy:
      "check `ssh-add -l`; restart the agent, or `unset SSH_AUTH_SOCK` if the stack has a private key; then",
  };
}

/** Explains a failure of the host or of its jump host; `undefined` if the error is not a known one. */
function serverFailure(host: SshHost, error: string): { what: string; remedy: string } | undefined {
  // "rejected: REASON" comes from the jump host's SSH server, if it could not open the connection to the host.
  const [, refusal] = /rejected: (.*)/.exec(error) ?? [];
  if (host.bastion !== undefined && refusal !== undefined) {
    return forwardingFailure(host, host.bastion, refusal);
  }
  const kind = knownFailures.find(({ errorPattern }) => errorPattern.test(error));
  if (kind === undefined) return undefined;
  const server = failedServerOf(host, error);
  return { what: kind.what(server), remedy: kind.remedy(server) };
}

/** Decides whether an error is about the host, about its jump host, or about either of them. */
function failedServerOf(host: SshHost, error: string): FailedServer {
  const { name, login, bastion } = host;
  const hostText = `the host at ${hostAndPort(login)}`;
  const hostDetails = {
    place: name,
    userKey: "ssh.user",
    login,
    bastion,
    ifDown: adviceIfHostStaysDown(host),
  };
  if (bastion === undefined) return { ...hostDetails, called: hostText };
  const jumpHostText = `the jump host at ${hostAndPort(bastion)}`;
  // With a jump host, the plugin opens TCP connections only to the jump host. So a `dial tcp` error is about the jump host.
  if (/dial tcp/.test(error)) {
    const place = "ssh.bastion";
    const userKey = `${place}.user`;
    return {
      called: jumpHostText,
      place,
      userKey,
      login: bastion,
      bastion: undefined,
      ifDown: undefined,
    };
  }
  // The plugin logs in to both servers, and its error does not say which login has failed. So the message names both, as in
  // "check ... that the address and port of w1 and of ssh.bastion are correct".
  const place = `${name} and of ssh.bastion`;
  return { ...hostDetails, called: `${hostText}, or ${jumpHostText},`, place, ifDown: undefined };
}

/** Explains why the jump host has not forwarded the connection to the host. */
function forwardingFailure(
  host: SshHost,
  bastion: SshLogin,
  refusal: string,
): { what: string; remedy: string } {
  const { name, login } = host;
  if (refusal.includes("prohibited")) {
    return {
      what: `the jump host at ${hostAndPort(bastion)} is not allowed to connect to ${hostAndPort(login)}`,
      remedy: "allow it in its sshd_config (AllowTcpForwarding, PermitOpen), and",
    };
  }
  return {
    what: `the jump host at ${hostAndPort(bastion)} cannot connect to ${hostAndPort(login)}: ${refusal}`,
    remedy: `check that ${name} is up, its SSH server runs, and the jump host can reach it. ${adviceIfHostStaysDown(host)}`,
  };
}

function hostAndPort({ host, port }: SshLogin): string {
  return `${host}:${port}`;
}
