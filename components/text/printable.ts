// Escapes text from the cluster, from hosts and from hooks, so that it cannot control the user's terminal. For the messages that Pulumi
// shows, `print_text` in scripts/lib/lib.sh does the same.

/** Matches control characters except tab and line feed, Unicode's line and paragraph separators, and the marks that reorder a line. */
const unprintable = /(?![\t\n])[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/**
 * Writes each character that a terminal would act on as an escape, such as `\x1b`. A JSON text keeps its value: it never contains raw
 * characters below the space, and all others are written as `\uXXXX`, which JSON understands.
 */
export function printable(text: string): string {
  return text.replaceAll(unprintable, (character) => {
    const hex = character.charCodeAt(0).toString(16);
    return character < " " ? `\\x${hex.padStart(2, "0")}` : `\\u${hex.padStart(4, "0")}`;
  });
}

/** Makes a text {@link printable}, and joins its lines, so that it cannot begin a line of its own. */
export function printableLine(text: string): string {
  return printable(text.replaceAll(/\r?\n\s*/g, " "));
}

/** Copies JSON data, and makes its strings {@link printable}. A report does this first, because its own colors must not be escaped. */
export function withPrintableTexts<T>(data: T): T {
  return JSON.parse(JSON.stringify(data), (_, value: unknown) =>
    typeof value === "string" ? printable(value) : value,
  ) as T;
}
