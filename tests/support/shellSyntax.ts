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
  /** The descriptor of a redirection. */
  N?: Syntax;
  Patterns?: Syntax[];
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

/** A function, or the lines of a script outside its functions. */
export interface Scope {
  readonly script: string;
  readonly name: string | undefined;
  readonly statements: readonly Syntax[];
  readonly nodes: readonly Syntax[];
  /** The variables that it declares, each with the options of its declaration. */
  readonly declared: Map<string, string>;
  readonly textOf: (node: Syntax | undefined) => string;
}

/** The lines of a script outside its functions, and then each function. */
export function scopesOf(script: string, text: string): Scope[] {
  const bytes = Buffer.from(text);
  const textOf = (node: Syntax | undefined): string =>
    node === undefined ? "" : bytes.toString("utf8", node.Pos.Offset, node.End.Offset);
  const scopeOf = (name: string | undefined, statements: readonly Syntax[]): Scope => {
    const nodes = nodesIn(statements);
    const declared = new Map<string, string>();
    for (const { Args = [] } of nodes.filter(({ Type }) => Type === "DeclClause")) {
      const options = Args.map(textOf).filter((word) => word.startsWith("-"));
      for (const { Name } of Args) declared.set(textOf(Name), options.join(""));
    }
    return { script, name, statements, nodes, declared, textOf };
  };
  const { Stmts = [] } = syntaxOf(text);
  const isFunction = ({ Cmd }: Syntax): boolean => Cmd?.Type === "FuncDecl";
  const functions = Stmts.filter(isFunction).map(({ Cmd }) =>
    scopeOf(textOf(Cmd?.Name), Cmd?.Body?.Cmd?.Stmts ?? nodesIn(Cmd?.Body ?? {}).slice(0, 1)),
  );
  const outside = Stmts.filter((statement) => !isFunction(statement));
  return [scopeOf(undefined, outside), ...functions];
}
