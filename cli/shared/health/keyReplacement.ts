// Tells the user of `kubeadm-ha status` how far a rotation ("replacement") of keys has come, and what to do next. The user sets
// `keys.replace.phase` to each of three phases, and runs `pulumi up` for each: with `trust` the hosts also accept the new keys, with
// `switch` they use the new keys, and with `drop` they no longer accept the old ones.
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
  /** Which keys are being rotated, such as `ca`. This list is empty while `hasEnded` is false. */
  readonly keys: readonly ReplaceableKey[];
  /** The pods that may still depend on an old key, as `namespace/name`. */
  readonly pods: readonly string[];
  /** The advice on what to do next. */
  readonly next: string;
}

/**
 * Compares the phase in the stack file with the phase that the cluster has reached.
 *
 * @returns `undefined` if the stack file has no `keys.replace`, or if the cluster could not be read.
 */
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

/** Returns the advice on what to do after this phase has ended. */
function nextAfter(phase: ReplacementPhase, { keys, pods }: KeyReplacementFacts): string {
  if (phase === "drop")
    return "run `kubeadm-ha backup`, and remove keys.replace from the stack file";
  const isTrust = phase === "trust";
  const tasks: string[] = [];
  // Users need kubeconfigs that trust the new CA before the API servers switch to it.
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
