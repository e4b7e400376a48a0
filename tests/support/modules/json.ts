// Finds the places at which a shell script treats JSON, or a program of jq, as mere text.
import { nodesIn, type Scope, type Syntax } from "../shellSyntax";

/** A place that breaks the rule about jq. */
export interface JsonFault {
  readonly inside: string | undefined;
  readonly line: number;
  readonly what: string;
}

const looksLikeJq = /\bdef \w+|\| *(select|map|with_entries)\(|\bas \$\w+/;
const jsonKey = /\\?"[\w./-]+\\?" ?:(?! *[.$(])|\\?"[\w./-]+\\?":/;

export function jsonFaults(scope: Scope): JsonFault[] {
  const commands = (name: RegExp): Syntax[] =>
    scope.nodes.filter(
      (node) => node.Type === "CallExpr" && name.test(scope.textOf(node.Args?.[0])),
    );
  const programs = new Set(commands(/^jq$/).flatMap((call) => programOf(call, scope) ?? []));
  const ofAwk = new Set(commands(/^awk$/).flatMap(({ Args = [] }) => Args));
  const patterns = new Set([
    ...commands(/^(grep|sed|awk)$/).flatMap(({ Args = [] }) => Args),
    ...scope.nodes.flatMap(({ Type, Y, Patterns = [] }) => (Type === "BinaryTest" ? Y : Patterns)),
  ]);
  const faultOf = (word: Syntax): string | undefined => {
    const parts = partsOf(word);
    const literal = parts.map(({ Value }) => (typeof Value === "string" ? Value : " ")).join("");
    const values = parts.filter(({ Value }) => typeof Value !== "string").map(scope.textOf);
    if (programs.has(word) || (looksLikeJq.test(literal) && !ofAwk.has(word))) {
      if (literal.trim().split("\n").length > 3) return "a program of jq has more than three lines";
      const splices = literal.trim() !== "" && values.some((value) => !/^\$\{?JQ_/.test(value));
      return splices ? "a value is spliced into a program of jq" : undefined;
    }
    if (!jsonKey.test(literal)) return undefined;
    // A log has lines of JSON among others, which only a search for etcd's key `level` finds.
    if (patterns.has(word))
      return literal.includes('"level":') ? undefined : "JSON is searched as text";
    return values.length > 0 || /%[sd]/.test(literal) ? "JSON is glued together" : undefined;
  };
  return nodesIn(scope.statements).flatMap((node) => {
    const what = node.Parts && node.Type !== "DblQuoted" ? faultOf(node) : undefined;
    return what === undefined ? [] : { inside: scope.name, line: node.Pos.Line, what };
  });
}

/** The literals and the expansions of a word. */
function partsOf({ Parts = [] }: Syntax): Syntax[] {
  return Parts.flatMap((part) => (part.Type === "DblQuoted" ? partsOf(part) : part));
}

/** The first argument of jq that is neither an option nor belongs to one. */
function programOf({ Args = [] }: Syntax, scope: Scope): Syntax | undefined {
  const words = Args.map(scope.textOf);
  const takesTwo = (at: number): boolean => /^--(arg|argjson|\w+file)$/.test(words[at] ?? "");
  return Args.find(
    (_, at) =>
      at > 0 &&
      !/^(-|"\$\{\w+\[@\]\}"$|"\$\{?@)/.test(words[at] ?? "") &&
      !takesTwo(at - 1) &&
      !takesTwo(at - 2),
  );
}
