// The errors and warnings that users see. Each names a problem and its fix.

/**
 * A problem with its fix that is returned, and not thrown: a warning, a reason why a run must not begin, or what a check has found.
 * It only becomes text where it is printed, by {@link objectionText}.
 */
export interface Objection {
  readonly problem: string;
  readonly fix?: string | undefined;
  /** The names of the hosts that it concerns, which its text begins with. */
  readonly hosts?: readonly string[];
}

/** The kinds of failure that callers can tell apart. Code decides by these codes, and never by the wording of a message. */
export type FailureCode =
  /** There is no connection to a host, or the connection broke during a step. Such a step continues on the host. */
  | "unreachable"
  /** An SSH server has answered, but it has refused our key, or has shown another host key than the one that the stack knows. */
  | "login-failed"
  /** A host has not accepted the login within the caller's time limit. */
  | "silent"
  /** A host has accepted the login, but its step has not ended within the caller's time limit. */
  | "slow"
  /** Another machine answers at a host's address. */
  | "wrong-machine"
  /** The host has none of our scripts. */
  | "not-installed"
  /** The host has the scripts of an earlier release, which lack the step. */
  | "older-scripts"
  | "sudo-refused"
  /** Pulumi's backend does not have the stack. */
  | "no-stack"
  /** A program on this machine has ended with an error. The problem is its standard error. */
  | "program-failed"
  /** A step that several hosts can run was tried on one after the other, and has failed on each. */
  | "no-host-left";

const unreachableCodes: readonly (FailureCode | undefined)[] = [
  "unreachable",
  "login-failed",
  "silent",
  "slow",
];

/** What a failure can have besides its problem. */
export interface FailureDetails {
  readonly fix?: string | undefined;
  readonly host?: string | undefined;
  readonly code?: FailureCode | undefined;
  /** The standard output of a step or a program before it failed. */
  readonly printed?: string;
}

/** What is wrong and how to fix it, for the user: shown without a stack trace. */
export class Failure extends Error {
  readonly fix: string | undefined;
  readonly host: string | undefined;
  readonly code: FailureCode | undefined;
  readonly printed: string;

  /** @param details a plain string stands for `{ fix }`. */
  constructor(
    readonly problem: string,
    details: string | FailureDetails = {},
  ) {
    const {
      fix,
      host,
      code,
      printed = "",
    } = typeof details === "string" ? { fix: details } : details;
    super(failureText(problem, fix, host));
    this.fix = fix;
    this.host = host;
    this.code = code;
    this.printed = printed;
  }

  /** Whether the login has failed, or the host has given no answer in time. A step that has ended with an error does not count. */
  get isUnreachable(): boolean {
    return unreachableCodes.includes(this.code);
  }
}

const fixLabel = "\n  fix: ";

/** Formats an objection: `hosts: problem`, and on the next line the fix. */
export function objectionText({ problem, fix, hosts = [] }: Objection): string {
  const where = hosts.length === 0 ? "" : `${hosts.join(", ")}: `;
  return where + problem + (fix === undefined ? "" : fixLabel + fix);
}

/** The {@link objectionText} of a problem that is printed at once. */
export function failureText(problem: string, fix?: string, host?: string): string {
  return objectionText({ problem, fix, hosts: host === undefined ? [] : [host] });
}

/** Splits what a script on a host has printed into its problem and its fix. The scripts use the layout of {@link objectionText}. */
export function splitFix(text: string): Objection {
  const at = text.lastIndexOf(fixLabel);
  return at < 0
    ? { problem: text }
    : { problem: text.slice(0, at), fix: text.slice(at + fixLabel.length) };
}

/** One failure with the messages of several. Its fix is that of the last failure. */
export function joinFailures(failures: readonly Failure[], code?: FailureCode): Failure {
  const { problem = "", host, fix } = failures.at(-1) ?? {};
  const earlier = failures.slice(0, -1).map(({ message }) => message);
  return new Failure([...earlier, failureText(problem, undefined, host)].join("\n"), { fix, code });
}

/** Returns a caught error if it is a Failure. @throws every other error again. */
export function asFailure(error: unknown): Failure {
  if (error instanceof Failure) return error;
  throw error;
}

/** Swallows a caught Failure, for a caller that can do without the result. @throws every other error again. */
export function ignoreFailure(error: unknown): undefined {
  asFailure(error);
}
