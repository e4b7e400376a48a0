import type { Spec, SpecInput } from "../../config/schema/spec";
import { validate } from "../../config/checks/validate";
import { agent } from "./stackFile";

/** The settings of a valid stack file. */
export function specOf(stackFile: SpecInput): Spec {
  const validation = validate({ ...stackFile, ...agent });
  if (!validation.ok) throw new Error(JSON.stringify(validation.problems));
  return validation.spec;
}
