import type { Problem } from "../common/problem";
import { withEtcdPinned } from "../facts/kubeadmImages";
import { withPoolsApplied } from "../facts/pools";
import { withReadFragments } from "../schema/fragments/fragments";
import { specSchema, type Spec } from "../schema/spec";
import { ruleProblems } from "./rules/all";
import { schemaMessage } from "./schemaMessages";
import { schemaProblems } from "./schemaProblems";
import { validPartOf } from "./validPart";

/** The validated settings, or every problem found. */
export type Validation =
  | { readonly ok: true; readonly spec: Spec }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/**
 * Validates the settings of a stack file against the schema and the rules, and reports all problems at once.
 *
 * @param settings the valid sections of the input, which the rules check even if the schema refuses other sections.
 */
export function validate(input: unknown, settings = validPartOf(input)): Validation {
  // `reportInput` adds the value to each issue, so a missing value can be told from one of the wrong type.
  const parsed = specSchema.safeParse(input, { reportInput: true, error: schemaMessage });
  const problems = [
    ...(parsed.error?.issues ?? []).flatMap(schemaProblems),
    ...ruleProblems(settings),
  ];
  if (!parsed.success || problems.length > 0) return { ok: false, problems };
  // Valid settings are completed, from the inside out: workers get their pools' settings, the settings for other programs are converted to
  // the forms that those programs read, and in a rollback a stacked etcd is pinned to its present release.
  return { ok: true, spec: withEtcdPinned(withReadFragments(withPoolsApplied(parsed.data))) };
}
