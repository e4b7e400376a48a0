// Creates and collects findings, the entries of the report of `kubeadm-ha adopt`. The "takeover" is the first `pulumi up` afterwards.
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

/** Returns one finding whose text lists all `names`, or no finding if the list is empty. */
export function findingIfAny(
  names: readonly string[],
  finding: (list: string) => Finding,
): Finding[] {
  return names.length === 0 ? [] : [finding([...new Set(names)].join(", "))];
}

/** Returns the same findings, attributed to these hosts. */
export function about(hosts: Hosts, findings: readonly Finding[]): Finding[] {
  return findings.map((finding) => ({ ...finding, hosts }));
}

/** A warning, or what a script has printed, as a finding. */
export function findingIn(kind: Finding["kind"], text: string, usualFix?: string): Finding {
  const { problem: what, fix = usualFix } = splitFix(text);
  return { kind, hosts: [], what, ...(fix !== undefined && { fix }) };
}

/** Turns a Failure into an obstacle, so that it does not hide the other findings. Any other error is thrown again. */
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

/** A callback that records one finding. */
export type Report = (kind: Finding["kind"], what: string, fix?: string) => void;

/** Collects findings. */
export class Findings {
  private readonly found: Finding[] = [];

  /** Returns a callback that records findings about these hosts, or about the whole cluster if none is named. */
  about(...hosts: Hosts): Report {
    return (kind, what, fix) => void this.found.push({ kind, hosts, what, ...(fix && { fix }) });
  }

  /** All findings. Equal findings of several hosts are merged into one. */
  get all(): readonly Finding[] {
    return merged(this.found).map((finding) => ({ ...finding, hosts: finding.hosts.toSorted() }));
  }
}
