// What the files with the alert rules of `kubeadm-ha monitoring` share: the type of a rule, and small pieces of PromQL.
import type { HostSpec } from "../../../config/schema/spec";
import type { AlertName } from "../../shared/health/clusterProblems";
import { jobs } from "./jobs";

/** When an alert fires, and how urgent it is. */
export interface Rule {
  readonly expr: string;
  /** For how long the expression must be true. */
  readonly for: string;
  /** `critical` means that users notice the problem now, or will soon. */
  readonly severity: "critical" | "warning";
  /** What is wrong, and where. */
  readonly summary: string;
}

/** The rules of some alerts. */
export type Rules = Readonly<Partial<Record<AlertName, Rule>>>;

/** The template for the name of the host in an alert's summary. */
export const host = "{{ $labels.host }}";

/** Returns the matcher that selects the time series of a scrape job. */
export function ofJob(job: string): string {
  return `job="${job}"`;
}

/** The matcher for what hosts report about themselves, through their node exporter. */
export const ofHosts = ofJob(jobs.host);

/** Returns a regular expression that matches these hosts in the label `host`. */
export function namePattern(hosts: readonly HostSpec[]): string {
  return hosts.map(({ name }) => name.replaceAll(".", "[.]")).join("|");
}
