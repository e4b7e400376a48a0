/**
 * Splits a line into words as a POSIX shell does, without expanding anything: `ssh -o "A b" # c` gives `ssh`, `-o` and `A b`.
 *
 * @param comments where an unquoted `#` begins a comment. In Ansible's inventories, it also does so within a word.
 * @returns the words in front of a comment; `undefined` if a quotation mark is not closed.
 */
export function wordsOf(
  line: string,
  comments: "between words" | "anywhere" = "between words",
): string[] | undefined {
  // The first group matches a comment or the end of the line. The second matches a word, which may have quoted and escaped parts.
  const plain = comments === "anywhere" ? /[^\s"'\\#]/ : /[^\s"'\\]/;
  const word = new RegExp(
    String.raw`\s*(?:(#.*|$)|((?:${plain.source}|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+))`,
    "y",
  );
  const words: string[] = [];
  for (let match = word.exec(line); match !== null; match = word.exec(line)) {
    const [, end, text = ""] = match;
    if (end !== undefined) return words;
    words.push(unquote(text));
  }
  return undefined;
}

function unquote(word: string): string {
  return word.replace(
    /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/g,
    (_, single?: string, double?: string, escaped?: string) =>
      single ?? escaped ?? double?.replace(/\\(["\\])/g, "$1") ?? "",
  );
}
