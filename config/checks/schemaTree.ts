// Walks through zod schemas by their internal properties, for the checks that need to know which keys the stack file can have at a path.

/** The variants of a union. Any other schema is its own only variant. */
export function schemaVariantsOf(schema: unknown): readonly unknown[] {
  const options = unwrapped(schema, "options") as readonly unknown[] | undefined;
  // An enum has `options` too, but they are its values and not schemas.
  return options?.every((option) => typeof option === "object") === true ? options : [schema];
}

/** The keys of an object and their schemas; `undefined` if the schema is not an object's. */
export function schemaKeysOf(schema: unknown): Readonly<Record<string, unknown>> | undefined {
  return unwrapped(schema, "shape") as Record<string, unknown> | undefined;
}

/** The schemas of a key, or of a list's entries: one for each variant if it is a union. */
export function childSchemasOf(schema: unknown, part: PropertyKey): readonly unknown[] {
  const child =
    typeof part === "number" ? unwrapped(schema, "element") : schemaKeysOf(schema)?.[String(part)];
  return child === undefined ? [] : schemaVariantsOf(child);
}

/** Reads a property of a schema, looking through wrappers such as `.default()` and `.optional()`. */
function unwrapped(schema: unknown, property: "shape" | "element" | "options"): unknown {
  let current = schema as Record<string, unknown> & { def?: { innerType?: unknown } };
  while (current && current[property] === undefined && current.def?.innerType !== undefined) {
    current = current.def.innerType as typeof current;
  }
  return current?.[property];
}
