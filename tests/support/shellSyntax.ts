// The syntax tree of a shell script, as `shfmt --to-json` prints it.
import { execFileSync } from "node:child_process";

interface Position {
  Offset: number;
  Line: number;
}

/** The fields that tests read. Which of them a node has depends on its type, and shfmt leaves the type out where only one is possible. */
export interface Syntax {
  Type?: string;
  Pos: Position;
  End: Position;
  OpPos?: Position;
  /** The text of a literal, or the word of an assignment. */
  Value?: string | Syntax;
  Name?: Syntax;
  Variant?: Syntax;
  Param?: Syntax;
  Index?: Syntax;
  Slice?: { Offset?: Syntax; Length?: Syntax };
  Exp?: { Word?: Syntax };
  Repl?: object;
  Length?: boolean;
  Excl?: boolean;
  Names?: unknown;
  Array?: { Elems?: Syntax[] };
  Parts?: Syntax[];
  Args?: Syntax[];
  Assigns?: Syntax[];
  Items?: Syntax[];
  Stmts?: Syntax[];
  Body?: Syntax;
  Cmd?: Syntax;
  X?: Syntax;
  Y?: Syntax;
  Init?: Syntax;
  Cond?: Syntax;
  Post?: Syntax;
}

export function syntaxOf(script: string): Syntax {
  const options = { input: script, encoding: "utf8", maxBuffer: 2 ** 26 } as const;
  return JSON.parse(execFileSync("shfmt", ["--to-json"], options)) as Syntax;
}

/** A node and all nodes below it. */
export function nodesIn(tree: object): Syntax[] {
  const nodes: Syntax[] = [];
  const visit = (value: unknown): void => {
    if (typeof value !== "object" || value === null) return;
    if ("Pos" in value) nodes.push(value as Syntax);
    for (const key in value) visit(value[key as keyof object]);
  };
  visit(tree);
  return nodes;
}
