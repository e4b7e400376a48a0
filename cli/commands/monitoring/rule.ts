import type { HostSpec } from "../../../config/schema/spec";
import type { AlertName } from "../status/clusterProblems";
import { jobs } from "./jobs";

/** When an alert fires, and how urgent it is. */
export interface Rule {
  readonly expr: string;
  /** For how long the expression must be true. */
  readonly for: string;
  /** `critical`: users notice it now, or will soon. */
  readonly severity: "critical" | "warning";
  /** What is wrong, and where. */
  readonly summary: string;
}

/** The rules of some alerts. */
export type Rules = Readonly<Partial<Record<AlertName, Rule>>>;

/** The host that an alert is about, in its summary. */
export const host = "{{ $labels.host }}";

/** Selects the time series of a job. */
export function ofJob(job: string): string {
  return `job="${job}"`;
}

/** Selects what hosts say about themselves. */
export const ofHosts = ofJob(jobs.host);

/** A regular expression for the label `host`. */
export function namePattern(hosts: readonly HostSpec[]): string {
  return hosts.map(({ name }) => name.replaceAll(".", "[.]")).join("|");
}
