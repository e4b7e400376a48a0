// Reads Pulumi.yaml and stack files without starting Pulumi, but with the same values and the same refusals. Pulumi uses Go's YAML
// library, which differs from JavaScript's in details: for Go, `0644` is an octal number, and `[a?]` is an error.
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";

import { FAILSAFE_SCHEMA, Type, YAMLException } from "js-yaml";
import { CST, Lexer } from "yaml";

import { Failure } from "../../../config/common/failure";
import { isTree } from "../../../config/common/tree";
import { ExcessiveAliases, loadYamlDocuments, publicReason } from "../../../config/common/yaml";
import { invisibleIn, retype } from "../../../config/sources/invisibleCharacters";
import { readLocalFile, whyUnreadable } from "../../../config/sources/readLocalFile";
import { unknownTags } from "../../../config/sources/yamlSchemas";

/**
 * Defines a YAML type for js-yaml: a text that matches the pattern gets the value that `construct` returns. The types of `schema` below
 * give the values that a program gets from Pulumi, which reads them in Go and passes them on as JSON.
 */
const scalar = (name: string, pattern: RegExp, construct: (text: string) => unknown): Type =>
  new Type(`tag:yaml.org,2002:${name}`, {
    kind: "scalar",
    resolve: (text: string | null) => pattern.test(text ?? ""),
    construct,
  });

/** Go accepts `_` anywhere after the first character, and takes `0644` for an octal number. */
const integerPattern =
  /^(?:[-+]_*)?(?:0_*x_*[\da-f][\da-f_]*|0_*o_*[0-7][0-7_]*|0_*b_*[01][01_]*|\d[\d_]*)$/i;
const floatPattern = /^[-+]?(?:\.\d[\d_]*|\d[\d_]*(?:\.[\d_]*)?)(?:e[-+]?\d+)?$/i;
/** A date such as `2027-3-1`, perhaps with a time. A time after a space has no time zone, and a time after a `T` must have one. */
const timePattern =
  /^(\d{4})-(0?[1-9]|1[0-2])-(0?[1-9]|[12]\d|3[01])(?:(?: (?=[\d:.]+$)|[Tt](?=.*(?:Z|[-+]\d\d:\d\d)$))(\d\d:\d\d:\d\d(?:\.\d+)?)(Z|[-+]\d\d:\d\d)?)?$/;

function numberOf(text: string): number {
  // JavaScript needs `0o644` for Go's `0644`, and reads neither `_` nor a sign in front of such a number.
  const digits = text.replace(/^[-+]|_/g, "").replace(/^0(?=[0-7]+$)/, "0o");
  return (text.startsWith("-") ? -1 : 1) * Number(digits);
}

/** Writes a date as Go prints it, such as `2027-03-01 00:00:00 +0000 UTC`. For a zone without a name, Go repeats the offset. */
function timeOf(text: string): string {
  const [, year = "", month = "", day = "", clock = "00:00:00", zone = "Z"] =
    timePattern.exec(text) ?? [];
  const offset = zone.replace(":", "");
  const date = `${year}-${month.padStart(2, "0")}-${day.padStart(2, "0")}`;
  return `${date} ${clock} ${zone === "Z" ? "+0000 UTC" : `${offset} ${offset}`}`;
}

/** The `implicit` types apply to values without a tag, and the `explicit` types to values with a tag such as `!!binary`. */
const schema = FAILSAFE_SCHEMA.extend({
  implicit: [
    scalar("null", /^(?:|~|null|Null|NULL)$/, () => null),
    scalar("bool", /^(?:true|True|TRUE|false|False|FALSE)$/, (text) => /^t/i.test(text)),
    scalar("int", integerPattern, numberOf),
    // Go keeps a number that is too large as a string, so Pulumi writes an id such as 12e4567890123456 without quotes.
    scalar("float", floatPattern, (text) =>
      Number.isFinite(numberOf(text)) ? numberOf(text) : text,
    ),
    scalar("timestamp", timePattern, timeOf),
    scalar("merge", /^<<$/, (text) => text),
  ],
  explicit: [
    scalar("binary", /^[\s\w+/=]*$/, (text) => Buffer.from(text, "base64").toString()),
    ...unknownTags,
  ],
});

/**
 * Reads Pulumi.yaml or a stack file as Pulumi does.
 *
 * @param shown the file's name in messages.
 * @returns the file's text, and its top-level keys.
 * @throws Failure if Pulumi could not read the file.
 */
export function readPulumiYaml(
  file: string,
  shown: string,
): { readonly text: string; readonly top: Readonly<Record<string, unknown>> } {
  const text = readLocalFile(file);
  if (text === undefined) throw new Failure(whyUnreadable(file) ?? `cannot read the file ${file}`);
  const fault = encodingFault(file, text) ?? goSyntaxFault(text);
  if (fault !== undefined) {
    const line = text.slice(0, fault.offset).split("\n").length;
    throw new Failure(`Pulumi cannot read ${shown}: ${fault.what} (line ${line})`, fault.fix);
  }
  try {
    const top = loadYamlDocuments(text, { schema })[0] ?? {};
    if (isTree(top)) return { text, top };
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    if (error instanceof ExcessiveAliases) {
      throw new Failure(`${shown} cannot be read: ${error.reason}`, "use fewer aliases");
    }
    // The error's own message quotes the lines around it, which may have a secret. So only its position and `publicReason` are shown.
    const { line = 0, column = 0 } = (error.mark as Partial<typeof error.mark> | undefined) ?? {};
    const fix =
      invisibleFix(text, line) ??
      "correct that line or the one before; indent with spaces, and write each key once";
    throw new Failure(
      `${shown} is no valid YAML: ${publicReason(error)} (line ${line + 1}, column ${column + 1})`,
      fix,
    );
  }
  throw new Failure(`${shown} has a list or a text, but must have keys such as \`config:\``);
}

/**
 * Returns advice that names the last invisible character, such as a no-break space, up to the line of an error. Earlier lines count too,
 * because the parser may only notice such a character some lines later. Comments are skipped.
 *
 * @param lastLine the line of the error, counted from 0.
 */
function invisibleFix(text: string, lastLine: number): string | undefined {
  const lines = text.split(/\r\n?|\n/).slice(0, lastLine + 1);
  const invisibleByLine = lines.map((line) => invisibleIn(line.replace(/(^| )#.*/, "")));
  const index = invisibleByLine.findLastIndex((character) => character !== undefined);
  return index === -1
    ? undefined
    : `line ${index + 1} has ${invisibleByLine[index] ?? ""}; ${retype}`;
}

/** Finds bytes that are not UTF-8. In `text` they have become U+FFFD, but a valid file may have that character too, so the bytes decide. */
function encodingFault(file: string, text: string): SyntaxFault | undefined {
  const offset = text.indexOf("\uFFFD");
  if (offset === -1 || isUtf8(readFileSync(file))) return undefined;
  return { offset, what: "a character in another encoding", fix: "save the file as UTF-8" };
}

/** Something that Pulumi cannot read. */
interface SyntaxFault {
  /** The index of the fault in the text. */
  readonly offset: number;
  readonly what: string;
  readonly fix: string;
}

function isFirstInLine(text: string, offset: number): boolean {
  const lineStart = text.lastIndexOf("\n", offset) + 1;
  return text.slice(lineStart, offset).trim() === "";
}

/** Finds the first piece of valid YAML that Go's library, and so Pulumi, refuses. Only mistakes that people are likely to make count. */
function goSyntaxFault(text: string): SyntaxFault | undefined {
  let offset = 0;
  let bracketDepth = 0;
  let isUnquotedValue = false;
  let followsCommentLine = false;
  for (const token of new Lexer().lex(text)) {
    // The lexer announces a value without quotes by a token of the type `scalar`. The next token is the value's text, which gets no type
    // here, because `tokenType` could mistake it for syntax.
    const type: ReturnType<typeof CST.tokenType> = isUnquotedValue ? null : CST.tokenType(token);
    if (isUnquotedValue && bracketDepth > 0 && /^:|\?/.test(token)) {
      const what = "a value inside [ ] or { } that has a `?`, or begins with `:`";
      return { offset, what, fix: "put it in quotes" };
    }
    // Go refuses a tab at the start of a line, except inside brackets, or between lines that are only comments.
    const beginsWithTab = type === "space" && text[offset - 1] === "\n" && token.startsWith("\t");
    if (beginsWithTab && bracketDepth === 0 && !followsCommentLine) {
      return { offset, what: "a line that begins with a tab", fix: "remove the tab" };
    }
    if (type === "flow-map-start" || type === "flow-seq-start") bracketDepth += 1;
    if (type === "flow-map-end" || type === "flow-seq-end") bracketDepth -= 1;
    if (type !== "space" && type !== "newline")
      followsCommentLine = type === "comment" && isFirstInLine(text, offset);
    // The lexer inserts these tokens as signals. They are not in the text, so they do not move the offset.
    const isOnlyLexerMark = type === "scalar" || type === "doc-mode" || type === "flow-error-end";
    if (!isOnlyLexerMark) offset += token.length;
    isUnquotedValue = type === "scalar";
  }
  return undefined;
}
