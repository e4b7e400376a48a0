// Asks the running cluster what stands in the way of rolling back to the previous minor version of Kubernetes.
// `kubeadm-ha plan --live --json` prints these findings, so their fields must keep their meaning.
import type { Question } from "../../../components/plan/questions";
import { printableLine } from "../../../components/text/printable";
import type { StackHosts } from "../../shared/hosts/stackHosts";

/** Something in the cluster that the previous minor version does not support. */
export interface RollbackFinding {
  /** The affected object, spelled as in the setting `kubernetes.rollback.accept`. For `unchecked`, the things that were not checked. */
  readonly name: string;
  /**
   * - `blocks`: the object stops the rollback.
   * - `accepted`: the object would stop the rollback, but `kubernetes.rollback.accept` lists it.
   * - `restarts`: the rollback may replace the object's pods. This is only a warning.
   * - `unchecked`: a check could not run. This is only a warning.
   */
  readonly effect: "blocks" | "accepted" | "restarts" | "unchecked";
  readonly why: string;
}

/** Runs the step with which a rollback begins, on the host and with the parameters that the plan has stored. @throws Failure */
export async function askAboutRollback(
  hosts: Pick<StackHosts, "run">,
  { host, values }: Question<"check-rollback">,
): Promise<RollbackFinding[]> {
  return JSON.parse(await hosts.run(host, "check-rollback", values)) as RollbackFinding[];
}

/** The names of the findings that stop the run. */
export function blockersOf(findings: readonly RollbackFinding[]): string[] {
  return findings.filter(({ effect }) => effect === "blocks").map(({ name }) => name);
}

const verdicts: Readonly<Record<RollbackFinding["effect"], string>> = {
  blocks: "BLOCKS the rollback",
  accepted: "is accepted",
  restarts: "restarts",
  unchecked: "were not checked",
};

/** Formats the findings as lines of text. */
export function rollbackLines(findings: readonly RollbackFinding[]): string[] {
  if (findings.length === 0) return ["no object and no kubelet needs the newer version"];
  const lines = findings.map(({ name, effect, why }) => `${name} ${verdicts[effect]}: ${why}`);
  const blockers = blockersOf(findings).map((name) => JSON.stringify(name));
  if (blockers.length > 0)
    lines.push(
      `fix: delete them, or add them to kubernetes.rollback.accept: [${blockers.join(", ")}]`,
    );
  return lines.map((line) => printableLine(line));
}
