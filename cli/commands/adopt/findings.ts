// Creates and collects findings, the entries of the report of `kubeadm-ha adopt`.
import { asFailure, failureText } from "../../../config/common/failure";
import type { Finding } from "./description";

type Hosts = Finding["hosts"];

/** Something that prevents the takeover. */
export function obstacle(problem: string, fix: string, hosts: Hosts = []): Finding {
  return { kind: "obstacle", hosts, problem, fix };
}

/** Something that the cluster has now, and would lose in the takeover. */
export function loss(problem: string, fix: string, hosts: Hosts = []): Finding {
  return { kind: "loss", hosts, problem, fix };
}

/** Something to know that does no harm: a part that the user goes on managing, or a change that needs no restart. */
export function note(problem: string, fix?: string, hosts: Hosts = []): Finding {
  return { kind: "note", hosts, problem, ...(fix !== undefined && { fix }) };
}

/** Something that the takeover restarts. */
export function restart(problem: string, hosts: Hosts = []): Finding {
  return { kind: "restart", hosts, problem };
}

/** Calls `finding` once, with all `names` joined by commas. Returns no finding if there are no names. */
export function findingIfAny(
  names: readonly string[],
  finding: (list: string) => Finding,
): Finding[] {
  return names.length === 0 ? [] : [finding([...new Set(names)].join(", "))];
}

/** Returns one finding about these hosts, or no finding if there are none. */
export function findingIfHosts(hosts: Hosts, finding: Finding): Finding[] {
  return hosts.length === 0 ? [] : [{ ...finding, hosts }];
}

/** Announces a restart on one host at a time. With fewer hosts than `hostsForAvailability`, that makes the API unavailable. */
export function rollingRestart(
  hosts: Hosts,
  hostsForAvailability: number,
  what: string,
): Finding[] {
  const how =
    hosts.length < hostsForAvailability
      ? "; the API is unavailable meanwhile"
      : ", one host at a time";
  return findingIfHosts(hosts, restart(what + how));
}

/** Returns the same findings, attributed to these hosts. */
export function about(hosts: Hosts, findings: readonly Finding[]): Finding[] {
  return findings.map((finding) => ({ ...finding, hosts }));
}

/** Turns a Failure into an obstacle, so that the other findings are still shown. Other errors are thrown. */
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
  const why = typeof reason === "string" ? reason : obstacleOf(reason).problem;
  return note(`not checked: ${subject} (${why})`);
}

/** Joins findings that differ only in their hosts. */
export function merged(findings: readonly Finding[]): Finding[] {
  const byText = new Map<string, Finding>();
  for (const finding of findings) {
    const key = JSON.stringify([finding.kind, finding.problem, finding.fix]);
    const hosts = new Set([...(byText.get(key)?.hosts ?? []), ...finding.hosts]);
    byText.set(key, { ...finding, hosts: [...hosts] });
  }
  return [...byText.values()];
}

/** A callback that records one finding. */
export type Report = (kind: Finding["kind"], problem: string, fix?: string) => void;

/** Collects the findings that checks report through a {@link Report} callback. */
export class Findings {
  private readonly found: Finding[] = [];

  /** Returns a callback that records findings about these hosts, or about the whole cluster if none is named. */
  about(...hosts: Hosts): Report {
    return (kind, problem, fix) =>
      void this.found.push({ kind, hosts, problem, ...(fix && { fix }) });
  }

  /** All findings. Equal findings of several hosts are merged into one. */
  get all(): readonly Finding[] {
    return merged(this.found).map((finding) => ({ ...finding, hosts: finding.hosts.toSorted() }));
  }
}
