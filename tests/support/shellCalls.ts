// Finds the functions that a shell script defines and calls, and writes the `# Uses` lines that tell a reader where they come from.
import { execFileSync } from "node:child_process";

import { withoutUsesLines } from "../../components/programs/compact";

/** The parts of a node of shfmt's syntax tree that matter here. */
interface SyntaxNode {
  Type?: string;
  Name?: { Value: string };
  Args?: { Parts: { Value?: string }[] }[];
  Value?: { Parts?: { Value?: string }[] };
}

/** The names in a shell text. A word that is called may also be a program. */
export interface ShellNames {
  readonly defines: string[];
  readonly calls: string[];
  /** The calls, and the words that a wrapper, a trap or a variable such as AFTER_FAILURE may call. */
  readonly mayCall: string[];
}

/** These commands run their first argument. */
const wrappers = ["run_logged", "attempt", "without_kubelet", "retry_api", "trap"];

/** Returns the functions that a text defines, and the words that it calls, by shfmt's parser. */
export function parseShell(input: string): ShellNames {
  const defines: string[] = [];
  const calls = new Set<string>();
  const indirectCalls = new Set<string>();
  const visit = (node: unknown): void => {
    if (typeof node !== "object" || node === null) return;
    const { Type, Name, Args = [], Value } = node as SyntaxNode;
    if (Type === "FuncDecl") defines.push(Name?.Value ?? "");
    const assigned = Value?.Parts?.[0]?.Value;
    if (assigned?.includes("_")) indirectCalls.add(assigned);
    if (Type === "CallExpr") {
      const words = Args.map(({ Parts }) => (Parts.length === 1 ? (Parts[0]?.Value ?? "") : ""));
      // wait_until and others call one of their arguments. Unlike a program's argument, it has an underscore or follows a quoted text.
      for (const [i, word] of words.entries()) {
        // In `ip "$1" rule`, the last word is an argument all the same.
        if (words[i - 2] === "ip") continue;
        if (i === 0 || word.includes("_") || words[i - 1] === "") calls.add(word);
        if (wrappers.includes(words[i - 1] ?? "")) indirectCalls.add(word.split(" ")[0] ?? "");
      }
    }
    for (const key in node) visit(node[key as keyof object]);
  };
  const options = { input, encoding: "utf8", maxBuffer: 2 ** 26 } as const;
  visit(JSON.parse(execFileSync("shfmt", ["--to-json"], options)));
  return { defines, calls: [...calls], mayCall: [...new Set([...calls, ...indirectCalls])] };
}

const lineLength = 140;

/** Returns lines such as `# Uses lib/lib.sh (die, note), lib/wait.sh (wait_until).` */
export function usesLines(functionsByPath: ReadonlyMap<string, readonly string[]>): string[] {
  const entries = [...functionsByPath.keys()].sort().flatMap((path) => {
    const room = lineLength - `# Uses ${path} ().`.length;
    const functions = functionsByPath.get(path)?.toSorted() ?? [];
    return joinedUpTo(room, functions).map((list) => `${path} (${list})`);
  });
  return joinedUpTo(lineLength - "# Uses .".length, entries).map((list) => `# Uses ${list}.`);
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
