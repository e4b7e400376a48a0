// Reads the warnings in a step's output. `warn` of components/scripts/lib/lib.sh prints each as a line `warning WHAT<tab>FIX`.
import { failureText } from "../../config/common/failure";

/** Returns the warnings in what a step has printed, each with its fix. */
export function warningsIn(printed: string): string[] {
  return [...printed.matchAll(/^warning (.+)\t(.+)$/gm)].map(([, what = "", fix]) =>
    failureText(what, fix),
  );
}

/** Whether a step had to leave out a check, which it reports with `not_checked` of lib.sh. */
export function hasSkippedChecks(warnings: readonly string[]): boolean {
  return warnings.some((text) => text.includes(": not checked: "));
}

/** What a step has printed beside its warnings. */
export function withoutWarnings(printed: string): string {
  return printed.replace(/^warning .+\t.+\n?/gm, "");
}
