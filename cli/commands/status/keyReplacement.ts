// Tells the user of `kubeadm-ha status` how far a rotation of keys has come, and what to do next. The user leads a rotation through the
// phases `trust`, `switch` and `drop` with the setting `keys.replace.phase`, and runs `pulumi up` for each.
import { formatList } from "../../../components/plan/words";
import type { ReplaceableKey, ReplacementPhase } from "../../../config/constants/keys";
import type { Spec } from "../../../config/schema/spec";
import type { KeyReplacementFacts } from "./facts";

/** A replacement of keys that the stack file asks for. */
export interface KeyReplacement {
  /** The phase in the stack file. */
  readonly phase: ReplacementPhase;
  /** Whether a run has brought all hosts to that phase. */
  readonly hasEnded: boolean;
  /** The keys that are replaced; empty until the phase has ended. */
  readonly keys: readonly ReplaceableKey[];
  /** The pods that may still depend on an old key, as `namespace/name`. */
  readonly pods: readonly string[];
  /** What the user does next. */
  readonly next: string;
}

/** Compares the stack file with the cluster's record. @returns `undefined` without `keys.replace`, or if the record could not be read. */
export function keyReplacementOf(
  { keys }: Pick<Spec, "keys">,
  facts: KeyReplacementFacts | undefined,
): KeyReplacement | undefined {
  const phase = keys?.replace?.phase;
  if (phase === undefined || facts === undefined) return undefined;
  if (facts.phase !== phase) {
    return { phase, hasEnded: false, keys: [], pods: facts.pods, next: "run `pulumi up`" };
  }
  return { ...facts, phase, hasEnded: true, next: nextAfter(phase, facts) };
}

/** What the user does after a phase has ended. `drop` is the last phase, `trust` is followed by `switch`, and `switch` by `drop`. */
function nextAfter(phase: ReplacementPhase, { keys, pods }: KeyReplacementFacts): string {
  if (phase === "drop")
    return "run `kubeadm-ha backup`, and remove keys.replace from the stack file";
  const isTrust = phase === "trust";
  const tasks: string[] = [];
  if (isTrust && keys.includes("ca")) tasks.push("hand out new kubeconfigs");
  if (pods.length > 0) tasks.push("restart these pods with `kubeadm-ha restart-pods`");
  const run = `run \`pulumi up\` with the phase ${isTrust ? "switch" : "drop"}`;
  return tasks.length === 0 ? run : `${formatList(tasks)}, then ${run}`;
}

/** The lines that `kubeadm-ha status` shows. */
export function keyReplacementLines(replacement: KeyReplacement): string[] {
  const { phase, hasEnded, keys, pods, next } = replacement;
  return [
    hasEnded
      ? `the phase ${phase} has ended for ${formatList(keys)}`
      : `the phase ${phase} has not ended`,
    pods.length === 0 ? "" : `may still depend on an old key: ${formatList(pods, 10)}`,
    `next: ${next}`,
  ];
}
