// For `kubeadm-ha drift`, a control plane node applies the stack's manifests again as a dry run. This file parses the result.
import type { Tree } from "../../../config/common/tree";

/** Why a dry run has no result: the object is `invalid`, a policy has `denied` it, a `webhook` does not answer, or it has `failed`. */
export type Refusal = "invalid" | "denied" | "webhook" | "failed";

/** An object as the cluster has it, and as it would be if its manifest were applied again. Never show the values: they may be secret. */
export interface DryRun {
  readonly live: Tree;
  readonly applied: Tree;
}

/** What the step `compare-objects` has printed of one object of a manifest. */
export type ObjectAnswer = {
  /** The index of the object's manifest in the list that the step was given. */
  readonly source: number;
  readonly apiVersion: string;
  readonly kind: string;
  /** The object's namespace, which is also set for a kind without namespaces. */
  readonly namespace: string;
  readonly name: string;
} & (
  { readonly result: "same" | "missing" | Refusal } | ({ readonly result: "different" } & DryRun)
);

const prefix = "object\t";

/** Reads the output of `scripts/steps/addons/compare-objects.sh`. */
export function objectAnswersIn(printed: string): ObjectAnswer[] {
  return printed
    .split("\n")
    .filter((line) => line.startsWith(prefix))
    .map((line) => JSON.parse(line.slice(prefix.length)) as ObjectAnswer);
}

/** Returns the indexes of the manifests that the script could not compare, because the cluster no longer stores their text. */
export function unknownSourcesIn(printed: string): number[] {
  return [...printed.matchAll(/^unknown\t(\d+)$/gm)].map(([, position]) => Number(position));
}
