import type { NamedSpec } from "../schema/spec";
import type { StackFile } from "../sources/stackFile";
import { adviceOf } from "./advice";
import { layoutWarnings } from "./layoutProblems";
import { sizeWarnings } from "./sizeProblems";

/** All warnings about a valid stack file, each with its fix. */
export function warningsOf(file: StackFile, spec: NamedSpec): string[] {
  const ofLayout = file.text === undefined ? [] : layoutWarnings(file.text);
  return [...ofLayout, ...sizeWarnings(file), ...adviceOf(spec)];
}
