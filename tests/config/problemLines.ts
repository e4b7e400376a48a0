import { validate } from "../../config/checks/validate";
import { sortProblems } from "../../config/checks/sortProblems";
import { hosts, stackFile } from "../support/stackFile";

/** Every problem of a stack file as the lines that the user sees. */
export function problemsOf(input: unknown): string[] {
  const validation = validate(input);
  const problems = validation.ok ? [] : sortProblems(validation.problems);
  return problems.map(({ path, message }) => `${path}: ${message}`);
}

/** A stack file with one node in the place of the first worker. */
export function withWorker(worker: object): unknown {
  return { ...stackFile({ workers: 0 }), workers: [{ ...hosts("w", 1, 100)[0], ...worker }] };
}
