import type { Finding } from "../description";
import { merged } from "../findings";

/** Where a step of the description leaves what it finds. */
export type Report = (kind: Finding["kind"], what: string, fix?: string) => void;

/** Collects findings. */
export class Findings {
  private readonly found: Finding[] = [];

  /** The report for these hosts; without any, for the whole cluster. */
  about(...hosts: readonly string[]): Report {
    return (kind, what, fix) => void this.found.push({ kind, hosts, what, ...(fix && { fix }) });
  }

  /** What several hosts have in the same words is one finding. */
  get all(): readonly Finding[] {
    return merged(this.found).map((one) => ({ ...one, hosts: one.hosts.toSorted() }));
  }
}
