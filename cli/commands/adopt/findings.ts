import { Failure } from "../../shared/terminal/failure";
import type { Finding } from "./description";

/** Something that prevents the takeover. */
export function obstacle(hosts: readonly string[], what: string, fix: string): Finding {
  return { kind: "obstacle", hosts, what, fix };
}

/** A message that may end with a line `fix: …`, as a finding. */
export function findingIn(kind: Finding["kind"], message: string, usualFix?: string): Finding {
  const [, what = message, fix = usualFix] = /^([^]*)\n {2}fix: ([^]*)$/.exec(message) ?? [];
  return { kind, hosts: [], what, ...(fix !== undefined && { fix }) };
}

/** A Failure as an obstacle, so that it does not hide the others. Any other error is thrown again. */
export function obstacleOf(error: unknown): Finding {
  if (!(error instanceof Failure)) throw error;
  return findingIn("obstacle", error.message, "correct that, and run this command again");
}

/**
 * The note for a check that could not run.
 *
 * @param reason a text or a Failure. Any other error is thrown again.
 */
export function unchecked(subject: string, reason: unknown): Finding {
  const why = typeof reason === "string" ? reason : obstacleOf(reason).what;
  return { kind: "note", hosts: [], what: `not checked: ${subject} (${why})` };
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
