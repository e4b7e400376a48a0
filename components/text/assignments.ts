// A step gets its parameters as shell assignments, such as `ADDRESS='10.0.0.1'`. This file writes them, and reads them back from the state.

/** Quotes a value as one word of a POSIX shell. A value with a NUL character throws an error: no shell word can contain one. */
export function shellQuote(value: string): string {
  if (value.includes("\0")) throw new Error("a shell word cannot contain a NUL character");
  return `'${value.replaceAll("'", `'\\''`)}'`;
}

/**
 * Writes the parameters of a script as shell assignments. Values with several lines keep their lines, so `pulumi preview --diff` shows
 * exactly the lines that change on a host. A value that is `undefined` is left out.
 */
export function assignments(parameters: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(parameters)
    .map(([name, value]) => (value === undefined ? "" : `${name}=${shellQuote(value)}\n`))
    .join("");
}

/** Reads the parameters that {@link assignments} has written at the beginning of a text. */
export function readAssignments(text: string): Record<string, string> {
  const matches = text.matchAll(/([A-Z0-9_]+)='([^']*(?:'\\''[^']*)*)'\n/gy);
  return Object.fromEntries(
    [...matches].map(([, name = "", value = ""]) => [name, value.replaceAll(`'\\''`, "'")]),
  );
}
