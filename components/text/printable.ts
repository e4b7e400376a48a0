// Keeps texts from the cluster, from hosts and from hooks from controlling a terminal. `print_text` in scripts/lib/lib.sh does that for
// the messages that Pulumi shows.

/** Control characters but tabs and line breaks, Unicode's own line breaks, and the marks that reorder a line. */
const unprintable = /(?![\t\n])[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/**
 * Writes each character that a terminal would act on as an escape, such as `\x1b`. JSON keeps its value, because it never contains
 * the characters below the space, and the others get JSON's own escapes.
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

/** A copy of JSON data whose strings are {@link printable}, for a report that adds colors to them. */
export function withPrintableTexts<T>(data: T): T {
  return JSON.parse(JSON.stringify(data), (_, value: unknown) =>
    typeof value === "string" ? printable(value) : value,
  ) as T;
}
