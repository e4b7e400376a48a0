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
 * @param validSections the sections of the input that pass the schema. The rules check them even if the schema refuses other sections.
 */
export function validate(input: unknown, validSections = validPartOf(input)): Validation {
  // `reportInput` adds the value to each issue, so a missing value can be told from one of the wrong type.
  const parsed = specSchema.safeParse(input, { reportInput: true, error: schemaMessage });
  const problems = [
    ...(parsed.error?.issues ?? []).flatMap(schemaProblems),
    ...ruleProblems(validSections),
  ];
  if (!parsed.success || problems.length > 0) return { ok: false, problems };
  const completed = withReadFragments(withPoolsApplied(parsed.data));
  return { ok: true, spec: withEtcdPinned(completed) };
}
