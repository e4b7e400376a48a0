// Finds the functions that a shell script defines and calls, and writes the `# Uses` lines that tell a reader where they come from.
import { withoutUsesLines } from "../../components/programs/compact";
import { scopesOf, type Scope, type Syntax } from "./shellSyntax";

/** The names in a shell text. A word that is called may also be a program. */
export interface ShellNames {
  readonly defines: string[];
  readonly calls: string[];
  /** The calls, and the words that a wrapper, a trap or a variable such as AFTER_FAILURE may call. */
  readonly mayCall: string[];
}

/** These commands run their first argument. */
const wrappers = [
  "run_logged",
  "attempt",
  "without_kubelet",
  "retry_api",
  "without_baseline",
  "trap",
];

/** Returns the functions that a text defines, and the words that it calls, by shfmt's parser. */
export function parseShell(text: string): ShellNames {
  return callsIn(scopesOf("program", text));
}

/** The same for a script that is parsed already. */
export function callsIn(scopes: readonly Scope[]): ShellNames {
  const defines = scopes.flatMap(({ name }) => name ?? []);
  const calls = new Set<string>();
  const indirectCalls = new Set<string>();
  const literalOf = (word: Syntax | string | undefined, parts = 1): string => {
    const { Parts = [] } = typeof word === "object" ? word : {};
    return Parts.length <= parts && typeof Parts[0]?.Value === "string" ? Parts[0].Value : "";
  };
  for (const { Type, Name, Args = [], Value } of scopes.flatMap(({ nodes }) => nodes)) {
    if (Type === "FuncDecl" && typeof Name?.Value === "string") defines.push(Name.Value);
    const assigned = literalOf(Value, Infinity);
    if (assigned.includes("_")) indirectCalls.add(assigned);
    const isExport = Type === "DeclClause" && literalOf(Args[0]?.Value) === "-f";
    if (isExport)
      for (const { Name } of Args.slice(1))
        calls.add(typeof Name?.Value === "string" ? Name.Value : "");
    if (Type !== "CallExpr") continue;
    const words = Args.map((word) => literalOf(word));
    // wait_until and others call one of their arguments. Unlike a program's argument, it has an underscore or follows a quoted text.
    for (const [i, word] of words.entries()) {
      // In `ip "$1" rule`, the last word is an argument all the same.
      if (words[i - 2] === "ip") continue;
      if (i === 0 || word.includes("_") || words[i - 1] === "") calls.add(word);
      if (wrappers.includes(words[i - 1] ?? "")) indirectCalls.add(word.split(" ")[0] ?? "");
    }
  }
  return { defines, calls: [...calls], mayCall: [...new Set([...calls, ...indirectCalls])] };
}

const lineLength = 140;

/** Returns lines such as `# Uses lib/lib.sh (STATE, die), lib/wait.sh (wait_until).`, and `# Reads the parameters MEMBERS.` */
export function usesLines(
  namesByPath: ReadonlyMap<string, readonly string[]>,
  parameters: readonly string[],
): string[] {
  const entries = [...namesByPath.keys()].sort().flatMap((path) => {
    const room = lineLength - `# Uses ${path} ().`.length;
    const names = namesByPath.get(path)?.toSorted() ?? [];
    return joinedUpTo(room, names).map((list) => `${path} (${list})`);
  });
  const linesOf = (start: string, items: readonly string[]): string[] =>
    joinedUpTo(lineLength - `${start} .`.length, items).map((list) => `${start} ${list}.`);
  return [...linesOf("# Uses", entries), ...linesOf("# Reads the parameters", parameters)];
}

/** Joins the items with commas, and begins another list where a list would get too long. */
function joinedUpTo(length: number, items: readonly string[]): string[] {
  const lists: string[] = [];
  for (const item of items) {
    const last = lists.at(-1);
    if (last === undefined || `${last}, ${item}`.length > length) lists.push(item);
    else lists[lists.length - 1] = `${last}, ${item}`;
  }
  return lists;
}

/** Returns the script with these `# Uses` lines at the end of its first comment, in place of the ones that it had. */
export function withUsesLines(script: string, uses: readonly string[]): string {
  const lines = script.split("\n").filter((line) => withoutUsesLines(line) === line);
  const afterHeader = lines.findIndex((line) => !line.startsWith("#"));
  return lines.toSpliced(afterHeader, 0, ...uses).join("\n");
}
