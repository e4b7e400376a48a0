import type { Tree } from "../../../config/common/tree";

/** Why the API has not tried an object: it is `invalid`, a policy has `denied` it, a `webhook` does not answer, or anything else has `failed`. */
export type Refusal = "invalid" | "denied" | "webhook" | "failed";

/** An object as the cluster has it, and as it would be if its manifest were applied again. Their values may be secret: never show them. */
export interface DryRun {
  readonly live: Tree;
  readonly applied: Tree;
}

/** What the step `compare-objects` has printed of one object of a manifest. */
export type ObjectAnswer = {
  /** The position of its manifest in the step's list. */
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

/** Reads the output of `scripts/addons/steps/compare-objects.sh`. */
export function objectAnswersIn(printed: string): ObjectAnswer[] {
  return printed
    .split("\n")
    .filter((line) => line.startsWith(prefix))
    .map((line) => JSON.parse(line.slice(prefix.length)) as ObjectAnswer);
}

/** The positions of the manifests of which that script has said that the cluster no longer keeps them. */
export function unknownSourcesIn(printed: string): number[] {
  return [...printed.matchAll(/^unknown\t(\d+)$/gm)].map(([, position]) => Number(position));
}
