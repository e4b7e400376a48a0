// Finds where a shell script reads, assigns and declares variables.
import { nodesIn, type Scope, type Syntax } from "../shellSyntax";

/**
 * - `local`: a function declares the variable.
 * - `pass`: it is set for one command, as in `NAME=value command`.
 * - `export`: it is set for programs.
 * - `parameter`: the script asks for it, as in `: "${NAME:?}"`.
 */
export type Access = "read" | "assign" | "local" | "pass" | "export" | "parameter";

export interface VariableUse {
  readonly name: string;
  readonly access: Access;
  /** The function; `undefined` outside the functions. */
  readonly inside: string | undefined;
  readonly line: number;
  /** The command to which the variable is passed. */
  readonly command?: string | undefined;
}

/** The variables of bash, of the login, of /etc/os-release, and of other programs. */
const ofTheSystem =
  /^(\W|\d+|_|BASH\w*|E?UID|PPID|S?RANDOM|SECONDS|EPOCH\w+|FUNCNAME|LINENO|PIPESTATUS|REPLY|IFS|PATH|HOME|PWD|HOSTNAME|LC_ALL|SUDO_\w+|SSH_\w+|KUBECONFIG|INVOCATION_ID|ID|VERSION_(ID|CODENAME)|(https?|no)_proxy)$/;

/** Returns each use of one of the project's variables in a scope. Of a local variable, it returns only the declaration. */
export function variableUses(scope: Scope): VariableUse[] {
  const asks = scope.nodes.filter((node) => /^: "\$\{/.test(commandText(node, scope)));
  const asked = new Set(asks.flatMap(nodesIn));
  const commandOf = new Map(
    scope.nodes.flatMap(({ Args, Assigns = [] }) =>
      Args ? Assigns.map((one) => [one, scope.textOf(Args[0])] as const) : [],
    ),
  );
  const declared = new Set(
    scope.nodes.flatMap(({ Type, Args = [] }) => (Type === "DeclClause" ? Args : [])),
  );
  const all = scope.nodes
    .flatMap((node) => {
      const uses = (access: Access, ...names: readonly string[]): VariableUse[] =>
        names.map((name) => ({
          name,
          access,
          inside: scope.name,
          line: node.Pos.Line,
          command: commandOf.get(node),
        }));
      const text = scope.textOf(node);
      const name = scope.textOf(node.Param ?? node.Name);
      if (node.Type === "ParamExp" && asked.has(node)) return uses("parameter", name);
      if (node.Type === "ParamExp") {
        const assigns = /^\$\{\w+:?=/.test(text) ? uses("assign", name) : [];
        const inNumbers = namesInArithmetic([node.Slice?.Offset, node.Slice?.Length], scope);
        return node.Names === undefined ? [...assigns, ...uses("read", name, ...inNumbers)] : [];
      }
      if (node.Type === "DeclClause") {
        const names = (node.Args ?? []).flatMap(({ Name }) => (Name ? scope.textOf(Name) : []));
        const gets = (variable: string): boolean => text.includes(` ${variable}=`);
        if (text.startsWith("export ")) return uses("export", ...names.filter(gets));
        const isGlobal = scope.name === undefined || /^(readonly|declare -g)/.test(text);
        return uses(isGlobal ? "assign" : "local", ...names);
      }
      if (commandOf.has(node)) return uses("pass", name);
      if (node.Name && node.Type !== "FuncDecl" && !declared.has(node)) return uses("assign", name);
      if (/^(Binary|Unary)Arithm$/.test(node.Type ?? "")) {
        const operator = scope.textOf({ ...node, Pos: node.OpPos ?? node.Pos });
        const changes = /^(\+\+|--|[-+*/%|&^]?=(?!=))/.test(operator);
        return changes ? uses("assign", /^\w*/.exec(scope.textOf(node.X))?.[0] ?? "") : [];
      }
      if (/^(ArithmExp|ArithmCmd|CStyleLoop)$/.test(node.Type ?? "")) {
        return uses("read", ...namesInArithmetic([node.X, node.Init, node.Cond, node.Post], scope));
      }
      return uses("assign", ...targetsOf(node, scope).map(scope.textOf), ...descriptorOf(node));
    })
    .filter(({ name }) => /^\w+$/.test(name) && !ofTheSystem.test(name));
  const locals = new Set(all.flatMap(({ name, access }) => (access === "local" ? name : [])));
  return all.filter(({ name, access }) => access === "local" || !locals.has(name));
}

/** The words of a command that name the variables which it sets. */
export function targetsOf({ Type, Args = [] }: Syntax, scope: Scope): Syntax[] {
  if (Type !== "CallExpr") return [];
  const [command = "", ...words] = Args.map(scope.textOf);
  if (command === "index_by_name") return Args.slice(1, 2);
  if (command === "printf") return words[0] === "-v" ? Args.slice(2, 3) : [];
  if (!/^(read|mapfile|readarray|getopts)$/.test(command)) return [];
  const isOption = (at: number): boolean =>
    words[at]?.startsWith("-") === true ||
    (command === "read" ? /^-\w*[dnNptu]$/ : /^-\w*[dnOsu]$/).test(words[at - 1] ?? "");
  return Args.slice(1).filter((_, at) => !isOption(at));
}

/** The words between the operators of an arithmetic expression. */
export function operandsOf(expression: Syntax | undefined): Syntax[] {
  if (expression === undefined) return [];
  return expression.Parts ? [expression] : [expression.X, expression.Y].flatMap(operandsOf);
}

function namesInArithmetic(expressions: readonly (Syntax | undefined)[], scope: Scope): string[] {
  const words = expressions.flatMap(operandsOf).map(scope.textOf);
  return words.filter((word) => /^[a-z_]\w*$/i.test(word));
}

function commandText(node: Syntax, scope: Scope): string {
  return node.Type === "CallExpr" ? scope.textOf(node) : "";
}

/** The variable of a redirection such as `{name}>file`, which gets the number of the descriptor. */
function descriptorOf({ N }: Syntax): string[] {
  return typeof N?.Value === "string" ? (/^\{(\w+)\}$/.exec(N.Value)?.slice(1) ?? []) : [];
}
