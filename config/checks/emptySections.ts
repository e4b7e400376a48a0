import type { z } from "zod";

import { specSchema } from "../schema/spec";
import { childSchemasOf, schemaKeysOf, schemaVariantsOf } from "./schemaTree";

/**
 * Prepares the stack file's values for validation. YAML reads a bare `workers:` as `null`, which the schema would refuse. This function
 * turns each such empty section (a list or an object) into a section without entries.
 *
 * An empty single value, such as a bare `port:`, stays, and validation reports it. The settings of other programs, such as
 * `kubernetes.kubelet`, stay too, because there an empty value removes a key.
 */
export function withEmptySections(
  values: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  return fillEmptySections(values, [specSchema]) as Record<string, unknown>;
}

/**
 * Walks a value and its schema together, and returns a copy with the empty sections filled.
 *
 * @param schemas the value's zod schemas: one for each variant if it is a union, and none if the value is unknown to the schema.
 */
function fillEmptySections(value: unknown, schemas: readonly unknown[]): unknown {
  if (schemas.length === 0 || typeof value !== "object" || value === null) return value;
  const schemasBelow = (part: string | number): unknown[] =>
    schemas.flatMap((schema) => childSchemasOf(schema, part));
  if (Array.isArray(value))
    return value.map((entry, i) => fillEmptySections(entry, schemasBelow(i)));
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]: [string, unknown]) => {
      // The key's schema comes from the first variant that has this key.
      const keySchema = schemas
        .map((candidate) => schemaKeysOf(candidate) ?? {})
        .find((keys) => Object.hasOwn(keys, key))?.[key] as z.ZodType | undefined;
      // The schema does not list this key: it is a typo, which validation reports, or it belongs to a free-form map.
      if (keySchema === undefined) return [[key, inner]];
      // Pulumi passes an empty key directly below `config:` as "" instead of `null`. For a union, the first variant says what is empty.
      const emptySection =
        inner === null || inner === "" ? emptyValueOf(schemaVariantsOf(keySchema)[0]) : undefined;
      // The key has a value, or is not a section.
      if (emptySection === undefined) return [[key, fillEmptySections(inner, schemasBelow(key))]];
      // An empty section with a default is dropped, so that the default applies. Any other becomes `[]` or `{}`.
      const hasDefault = keySchema.safeParse(undefined).data !== undefined;
      return hasDefault ? [] : [[key, emptySection]];
    }),
  );
}

/** The empty list or object for a section's schema; `undefined` for the schema of a single value. */
function emptyValueOf(schema: unknown): object | undefined {
  const { def } = schema as { def: { type: string; innerType?: unknown; in?: unknown } };
  // zod keeps the wrapped schema in `innerType` for `.optional()` and `.default()`, and in `in` for a pipe or a transform.
  const inner = def.innerType ?? def.in;
  if (inner !== undefined) return emptyValueOf(inner);
  if (def.type === "array") return [];
  return def.type === "object" || def.type === "record" ? {} : undefined;
}
