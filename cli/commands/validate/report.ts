// The output of `kubeadm-ha validate`, as text and as JSON.
import { sortProblems } from "../../../config/checks/sortProblems";
import {
  failureText,
  objectionText,
  type Failure,
  type Objection,
} from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { InvalidStackFile } from "../../../config/settings/stackSettings";
import { note, print, warn } from "../../shared/terminal/print";

/** What the check of one stack file has found. */
export interface ValidationResult {
  readonly file: string;
  /** `unchecked` means that the whole file was skipped, because the Pulumi program does not take its cluster from a stack file. */
  readonly verdict: "valid" | "invalid" | "unchecked";
  /** Why the file is invalid. */
  readonly failure?: Failure;
  readonly warnings?: readonly Objection[];
  /** The parts of a valid file that could not be checked. */
  readonly unchecked?: readonly string[];
}

/** Prints a result for people. Only the verdict "valid" goes to standard output (`print`), and the rest to standard error. */
export function printResult({
  file,
  verdict,
  failure,
  warnings = [],
  unchecked = [],
}: ValidationResult): void {
  warnings.map(objectionText).forEach(warn);
  if (failure !== undefined) return note(`error: ${failure.message}`);
  if (verdict === "valid") return print(`${file} is valid\n  not checked: ${unchecked.join(", ")}`);
  note(
    failureText(
      `${file} was not checked: the program does not take its cluster from a stack file`,
      "run `pulumi preview`, which checks the arguments of HighlyAvailableCluster",
    ),
  );
}

/** Formats the results as docs/reference/json.md describes. */
export function resultsJson(results: readonly ValidationResult[]): string {
  const files = results.map(({ file, verdict, failure, warnings = [], unchecked = [] }) => ({
    file,
    verdict,
    problems: failure === undefined ? [] : jsonProblemsOf(failure),
    warnings,
    unchecked,
  }));
  return jsonText({ version: 1, files });
}

/** Lists a failure's problems. Only an `InvalidStackFile` knows their settings and lines; any other failure is one problem without them. */
function jsonProblemsOf(failure: Failure): object[] {
  if (!(failure instanceof InvalidStackFile))
    return [{ path: null, line: null, message: failure.message }];
  return sortProblems(failure.problems).map(({ path, line = null, message }) => ({
    path,
    line,
    message,
  }));
}
