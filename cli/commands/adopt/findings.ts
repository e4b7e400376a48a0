import { asFailure, failureText, splitFix } from "../../../config/common/failure";
import type { Finding } from "./description";

type Hosts = Finding["hosts"];

/** Something that prevents the takeover. */
export function obstacle(what: string, fix: string, hosts: Hosts = []): Finding {
  return { kind: "obstacle", hosts, what, fix };
}

/** Something that the takeover would end. */
export function loss(what: string, fix: string, hosts: Hosts = []): Finding {
  return { kind: "loss", hosts, what, fix };
}

/** Something that stays the user's, or that changes without a restart. */
export function note(what: string, fix?: string, hosts: Hosts = []): Finding {
  return { kind: "note", hosts, what, ...(fix !== undefined && { fix }) };
}

/** Something that the first run restarts. */
export function restart(what: string, hosts: Hosts = []): Finding {
  return { kind: "restart", hosts, what };
}

/** One finding that names all of these things; none if there are none. */
export function naming(names: readonly string[], finding: (list: string) => Finding): Finding[] {
  return names.length === 0 ? [] : [finding([...new Set(names)].join(", "))];
}

/** The same findings, for these hosts. */
export function about(hosts: Hosts, findings: readonly Finding[]): Finding[] {
  return findings.map((finding) => ({ ...finding, hosts }));
}

/** A warning, or what a script has printed, as a finding. */
export function findingIn(kind: Finding["kind"], text: string, usualFix?: string): Finding {
  const { problem: what, fix = usualFix } = splitFix(text);
  return { kind, hosts: [], what, ...(fix !== undefined && { fix }) };
}

/** A Failure as an obstacle, so that it does not hide the others. Any other error is thrown again. */
export function obstacleOf(error: unknown): Finding {
  const { host, problem, fix = "correct that, and run this command again" } = asFailure(error);
  return obstacle(failureText(problem, undefined, host), fix);
}

/**
 * The note for a check that could not run.
 *
 * @param reason a text or a Failure. Any other error is thrown again.
 */
export function unchecked(subject: string, reason: unknown): Finding {
  const why = typeof reason === "string" ? reason : obstacleOf(reason).what;
  return note(`not checked: ${subject} (${why})`);
}

/** Joins findings that differ only in their hosts. */
export function merged(findings: readonly Finding[]): Finding[] {
  const byText = new Map<string, Finding>();
  for (const finding of findings) {
    const key = JSON.stringify([finding.kind, finding.what, finding.fix]);
    const hosts = new Set([...(byText.get(key)?.hosts ?? []), ...finding.hosts]);
    byText.set(key, { ...finding, hosts: [...hosts] });
  }
  return [...byText.values()];
}

/** Where a step of the description leaves what it finds. */
export type Report = (kind: Finding["kind"], what: string, fix?: string) => void;

/** Collects findings. */
export class Findings {
  private readonly found: Finding[] = [];

  /** The report for these hosts; without any, for the whole cluster. */
  about(...hosts: Hosts): Report {
    return (kind, what, fix) => void this.found.push({ kind, hosts, what, ...(fix && { fix }) });
  }

  /** What several hosts have in the same words is one finding. */
  get all(): readonly Finding[] {
    return merged(this.found).map((finding) => ({ ...finding, hosts: finding.hosts.toSorted() }));
  }
}
