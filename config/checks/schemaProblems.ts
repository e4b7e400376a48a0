import type { z } from "zod";

import { nearestKey } from "../common/nearestKey";
import type { Problem } from "../common/problem";
import { specSchema } from "../schema/spec";
import { childSchemasOf, schemaKeysOf, schemaVariantsOf } from "./schemaTree";

/** Converts an issue that zod has found in a stack file into problems for the user, with "did you mean" for unknown keys. */
export function schemaProblems(issue: z.core.$ZodIssue): Problem[] {
  const path = pathText(issue.path);
  if (issue.code === "unrecognized_keys") {
    const known = knownKeys(issue.path, issue.input);
    return issue.keys.map((key) => ({
      path: pathText([...issue.path, key]),
      message: `unknown key${suggestion(key, known)}`,
    }));
  }
  if (valueOf(issue) === undefined) return [{ path, message: "is missing" }];
  // For an invalid key of a map, such as a label's name, the useful messages are in the nested issues.
  if (issue.code === "invalid_key") {
    return issue.issues.map(({ message }) => ({ path, message }));
  }
  return [{ path, message: issue.message }];
}

/**
 * Returns the value at an issue's path, which is usually the issue's `input`. The exception is an invalid key that selects a union's
 * variant, such as `kind`. zod's `input` is then the whole object around that key.
 */
function valueOf(issue: z.core.$ZodIssue): unknown {
  if (issue.code !== "invalid_union" || issue.discriminator === undefined) return issue.input;
  return (issue.input as Record<string, unknown>)[issue.discriminator];
}

/** Formats a path for the user: `["workers", 0, "name"]` becomes `workers[0].name`. */
function pathText(path: readonly PropertyKey[]): string {
  return path.reduce<string>((text, part) => {
    if (typeof part === "number") return `${text}[${part}]`;
    return text === "" ? String(part) : `${text}.${String(part)}`;
  }, "");
}

/** Returns the keys that the schema allows in the object `input` at a path. In a union, only the variant that matches the object counts. */
function knownKeys(path: readonly PropertyKey[], input: unknown): readonly string[] {
  // The loop walks down the stack file's schema along the path. A union offers several schemas at one place, so each level is a list.
  let schemas = schemaVariantsOf(specSchema);
  for (const part of path) {
    schemas = schemas.flatMap((schema) => childSchemasOf(schema, part));
  }
  const sameKind = schemas.filter((schema) => isKindOf(schema, input));
  return [...new Set(sameKind.flatMap((schema) => Object.keys(schemaKeysOf(schema) ?? {})))];
}

/** Whether the input belongs to this variant of a union. For example, a schema with `kind: z.literal("nginx")` needs that `kind`. */
function isKindOf(schema: unknown, input: unknown): boolean {
  return Object.entries(schemaKeysOf(schema) ?? {}).every(([key, value]) => {
    // zod keeps the allowed values of a literal in the Set `values`. A key with any other schema does not tell variants apart.
    const literals = (value as { values?: unknown }).values;
    if (!(literals instanceof Set)) return true;
    return literals.has((input as Record<string, unknown> | undefined)?.[key]);
  });
}

function suggestion(key: string, known: readonly string[]): string {
  const nearest = nearestKey(key, known);
  if (nearest !== undefined) return `; did you mean ${nearest}?`;
  return known.length > 0 ? `; known keys: ${known.join(", ")}` : "";
}
