/**
 * Splits a line into words as a POSIX shell does, without expanding anything.
 *
 * @returns the words in front of a comment; `undefined` if a quotation mark is not closed.
 */
export function wordsOf(line: string): string[] | undefined {
  const word = /\s*(?:(#.*|$)|((?:[^\s"'\\#]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+))/y;
  const words: string[] = [];
  for (let match = word.exec(line); match !== null; match = word.exec(line)) {
    const [, end, text = ""] = match;
    if (end !== undefined) return words;
    words.push(
      text.replace(
        /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/g,
        (_, single?: string, double?: string, escaped?: string) =>
          single ?? escaped ?? double?.replace(/\\(["\\])/g, "$1") ?? "",
      ),
    );
  }
  return undefined;
}
