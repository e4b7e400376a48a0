import { diagnostics } from "../../../../lab/pulumiOutput";
import { withoutVersionWarnings } from "./versionWarnings";

/** What a run reports about a host whose step failed. */
export interface StepFailure {
  /** The failed step. */
  readonly step: string;
  /** The problem. */
  readonly what: string;
  /** How to fix it. */
  readonly fix: string;
}

/**
 * Finds `HOST: STEP: WHAT`, and on a line below it `fix: FIX`: the format of failed steps and failed connections. Only at the end of
 * Pulumi's output, because before it there are first lines without their fix.
 *
 * @throws where the output has no such failure.
 */
export function failureOf(output: string, host: string): StepFailure {
  const another = String.raw`\s*(?:error: )?[a-z]+\d*: [a-z-]+: `;
  const pattern = new RegExp(
    String.raw`\b${host}: ([a-z-]+): (.+)\n(?:(?!${another}).*\n){0,20}?\s*fix: (.+)`,
  );
  const [, step, what, fix] = pattern.exec(withoutVersionWarnings(diagnostics(output))) ?? [];
  if (step === undefined || what === undefined || fix === undefined) {
    throw new Error(`no failure with a fix was reported for ${host}:\n${output}`);
  }
  return { step, what, fix };
}
