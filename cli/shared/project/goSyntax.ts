import { CST, Lexer } from "yaml";

/** Something that Pulumi cannot read. */
export interface SyntaxFault {
  /** Its place in the text. */
  readonly offset: number;
  readonly what: string;
  readonly fix: string;
}

/** The first piece of valid YAML that Go's library, and so Pulumi, refuses. Only those that people write are looked for. */
export function goSyntaxFault(text: string): SyntaxFault | undefined {
  let offset = 0;
  let brackets = 0;
  let isScalar = false;
  let isAfterComment = false;
  for (const token of new Lexer().lex(text)) {
    // The lexer announces a scalar without quotes, and some other things, with marks that are not in the text.
    const type: ReturnType<typeof CST.tokenType> = isScalar ? null : CST.tokenType(token);
    if (isScalar && brackets > 0 && /^:|\?/.test(token)) {
      const what = "a value inside [ ] or { } that has a `?`, or begins with `:`";
      return { offset, what, fix: "put it in quotes" };
    }
    const beginsWithTab = type === "space" && text[offset - 1] === "\n" && token.startsWith("\t");
    if (beginsWithTab && brackets === 0 && !isAfterComment) {
      return { offset, what: "a line that begins with a tab", fix: "remove the tab" };
    }
    if (type === "flow-map-start" || type === "flow-seq-start") brackets += 1;
    if (type === "flow-map-end" || type === "flow-seq-end") brackets -= 1;
    if (type !== "space" && type !== "newline") {
      // Go skips tabs between lines that are only comments.
      isAfterComment =
        type === "comment" && text.slice(text.lastIndexOf("\n", offset) + 1, offset).trim() === "";
    }
    if (type !== "scalar" && type !== "doc-mode" && type !== "flow-error-end")
      offset += token.length;
    isScalar = type === "scalar";
  }
  return undefined;
}
