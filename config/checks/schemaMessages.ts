// Replaces zod's default messages with ones that fit a stack file, such as "must be a list, not text".
import type { z } from "zod";

const typeNames: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "an object",
  record: "an object",
};

/** The message for a value that does not fit the schema, where the schema has no message of its own. */
export function schemaMessage(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code === "invalid_type") return wrongTypeMessage(issue.expected, issue.input);
  if (issue.code === "invalid_value") return `must be ${choice(issue.values.map(String))}`;
  if (issue.code === "not_multiple_of") return `must be a multiple of ${issue.divisor}`;
  if (issue.code === "too_small") {
    const { origin, minimum } = issue;
    if (origin === "array") return `must have at least ${entries(minimum)}`;
    if (origin === "string")
      return minimum === 1 ? "must not be empty" : `must have at least ${minimum} characters`;
    return `must be at least ${minimum}`;
  }
  if (issue.code === "too_big") {
    const { origin, maximum } = issue;
    if (origin === "array") return `must have at most ${entries(maximum)}`;
    if (origin === "string") return `must have at most ${maximum} characters`;
    return `must be at most ${maximum}`;
  }
  return undefined;
}

function wrongTypeMessage(expected: string, value: unknown): string {
  const wanted = `must be ${typeNames[expected] ?? expected}`;
  if (value === null) return `has no value; ${wanted}`;
  if (expected === "int" && typeof value === "number") return wanted;
  // YAML reads 1.37 and true without quotes as a number and a boolean.
  const needsQuotes =
    expected === "string" && (typeof value === "number" || typeof value === "boolean");
  return `${wanted}, not ${typeNameOf(value)}${needsQuotes ? "; put it in quotes" : ""}`;
}

function typeNameOf(value: unknown): string {
  if (typeof value === "boolean") return String(value);
  const type = Array.isArray(value) ? "array" : typeof value;
  return typeNames[type] ?? type;
}

function entries(count: number | bigint): string {
  return `${count} ${Number(count) === 1 ? "entry" : "entries"}`;
}

/** Joins values as "a, b or c". */
function choice(values: readonly string[]): string {
  return new Intl.ListFormat("en-GB", { type: "disjunction" }).format(values);
}
