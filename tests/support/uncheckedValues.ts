// Finds the values that bash would evaluate although they may be any text. In arithmetic, in the subscript of an indexed array and as the
// name of a variable, a text such as `x[$(command)]` runs the command. CONTRIBUTING.md has the rule, under "Text from others".
import { operandsOf, targetsOf } from "./modules/variables";
import { scopesOf, type Scope, type Syntax } from "./shellSyntax";

/** An assignment of any kind. Without a value, the variable may get any text. */
interface Write {
  readonly scope: Scope;
  readonly variable: string;
  readonly value?: Syntax;
}

/** The commands that print nothing but a number. */
const printsNumber =
  /^(as_number\b|nproc$|wc -[lcw]( <|$)|grep -c\w* |date .*\+%s(%\dN)?$|stat -L?c %[sY] )/;
/** Bash's own numbers, and a value from which all but its digits are removed. */
const numericExpansion = /^(\$[#?!$]|(\$\{)?PIPESTATUS\[\d\]\}?|\$\{\w+\/\/\[\^0-9\]\/\})$/;
/** Bash fills these with texts, without an assignment. */
const filledByBash = /^([0-9]+|[@*_]|REPLY|OPTARG|MAPFILE|BASH_REMATCH)$/;

/** Returns `SCRIPT:LINE: VALUE` for each such value in these scripts, which are given by their names. */
export function uncheckedValues(scripts: ReadonlyMap<string, string>): string[] {
  const scopes = [...scripts].flatMap(([name, text]) => scopesOf(name, text));
  const numbers = new Numbers(scopes);
  const findings = scopes.flatMap((scope) =>
    scope.nodes
      .flatMap((node) => [
        ...evaluatedIn(node, scope, numbers)
          .flatMap(operandsOf)
          .filter((operand) => !numbers.isOperand(operand, scope)),
        ...computedNamesIn(node, scope, numbers),
      ])
      .map((value) => `${scope.script}:${value.Pos.Line}: ${scope.textOf(value)}`),
  );
  return [...new Set(findings)];
}

/** The expressions that a node gives to bash's arithmetic. */
function evaluatedIn(node: Syntax, scope: Scope, numbers: Numbers): (Syntax | undefined)[] {
  if (node.Type === "ArithmExp" || node.Type === "ArithmCmd") return [node.X];
  if (node.Type === "CStyleLoop") return [node.Init, node.Cond, node.Post];
  if (node.Type === "BinaryTest") {
    return /^-(eq|ne|lt|le|gt|ge)/.test(operatorOf(node, scope)) ? [node.X, node.Y] : [];
  }
  const array = scope.textOf(node.Param ?? node.Name);
  const subscripts = [node.Index, ...(node.Array?.Elems ?? []).map(({ Index }) => Index)];
  const areKeys = array === "" || numbers.isAssociative(array, scope);
  return [
    ...(areKeys ? [] : subscripts.filter((index) => !/^[@*]$/.test(scope.textOf(index)))),
    node.Slice?.Offset,
    node.Slice?.Length,
  ];
}

/** A node's text from its operator on. The operators' numbers differ between shfmt's versions. */
function operatorOf(node: Syntax, scope: Scope): string {
  return scope.textOf({ ...node, Pos: node.OpPos ?? node.Pos });
}

/** The places at which a value becomes the name of a variable, or at which later assignments become arithmetic. */
function computedNamesIn(node: Syntax, scope: Scope, numbers: Numbers): Syntax[] {
  const { Type, Args = [] } = node;
  if (Type === "LetClause") return [node];
  if (Type === "ParamExp") {
    const listsNames = node.Names !== undefined || /^[@*]$/.test(scope.textOf(node.Index));
    return node.Excl && !listsNames && scope.textOf(node.Param) !== "#" ? [node] : [];
  }
  if (Type === "DeclClause") {
    // The names that index_by_name gets are checked where it is called. `export` evaluates no subscript.
    if (scope.name === "index_by_name" || scope.textOf(node.Variant) === "export") return [];
    return Args.filter((word) => !word.Name && !/^-[aAfFgprx]+$/.test(scope.textOf(word)));
  }
  const names = targetsOf(node, scope);
  if (Type === "CallExpr" && scope.textOf(Args[0]) === "unset") names.push(...Args.slice(1));
  if (Type === "UnaryTest" && node.X && scope.textOf(node).startsWith("-v ")) names.push(node.X);
  return names.filter((name) => {
    const text = scope.textOf(name);
    const array = /^'(\w+)\[\$?\w+\]'$/.exec(text)?.[1];
    if (array !== undefined) return !numbers.isAssociative(array, scope);
    return !/^([\w{},-]+|"\$\{!\w+@\}")$/.test(text);
  });
}

function writesIn(node: Syntax, scope: Scope): Write[] {
  const variable = scope.textOf(node.Name);
  if (node.Type === "WordIter") {
    return node.Items?.map((value) => ({ scope, variable, value })) ?? [{ scope, variable }];
  }
  if (node.Array) return [{ scope, variable }];
  if (node.Name && typeof node.Value === "object") return [{ scope, variable, value: node.Value }];
  if (node.Exp?.Word && /^\$\{\w+:?=/.test(scope.textOf(node))) {
    return [{ scope, variable: scope.textOf(node.Param), value: node.Exp.Word }];
  }
  if (/^printf -v \w+ (%d|'%\(%s\)T') /.test(node.Type === "CallExpr" ? scope.textOf(node) : "")) {
    return [];
  }
  return targetsOf(node, scope).map((target) => ({ scope, variable: scope.textOf(target) }));
}

/** Knows which values can only be whole numbers. */
class Numbers {
  private readonly writes: readonly Write[];
  /** The writes and functions that are being judged. One that depends on itself, as a counter does, adds no text. */
  private readonly pending = new Set<Write | Scope>();

  constructor(private readonly scopes: readonly Scope[]) {
    this.writes = scopes.flatMap((scope) => scope.nodes.flatMap((node) => writesIn(node, scope)));
  }

  /** In arithmetic, a bare name stands for its variable. */
  isOperand(word: Syntax, scope: Scope): boolean {
    const text = scope.textOf(word);
    return /^[a-z_]\w*$/i.test(text) ? this.isVariable(text, scope) : this.isValue(word, scope);
  }

  isAssociative(array: string, scope: Scope): boolean {
    if (scope.name === "index_by_name") return true;
    const declarations = this.scopes
      .filter((other) => other.declared.has(array) && mayShare(array, scope, other))
      .map(({ declared }) => declared.get(array) ?? "");
    const own = scope.declared.get(array);
    if (own !== undefined) return own.includes("A");
    return declarations.length > 0 && declarations.every((options) => options.includes("A"));
  }

  /** A variable that no script sets is bash's own, or a step's parameter. */
  private isVariable(variable: string, scope: Scope): boolean {
    if (filledByBash.test(variable)) return false;
    const isOwn = scope.declared.has(variable) && variable !== variable.toUpperCase();
    const writes = this.writes.filter(
      (write) =>
        write.variable === variable &&
        mayShare(variable, scope, write.scope) &&
        (write.scope === scope || !isOwn || !write.scope.declared.has(variable)),
    );
    if (writes.length === 0) return isOwn || variable === variable.toUpperCase();
    return writes.every((write) =>
      this.judge(write, () => write.value !== undefined && this.isValue(write.value, write.scope)),
    );
  }

  private isValue(node: Syntax, scope: Scope): boolean {
    const text = scope.textOf(node);
    if (node.Type === "ArithmExp" || /^(''|""|-?[0-9]+#?)$/.test(text)) return true;
    if (node.Parts) return node.Parts.every((part) => this.isValue(part, scope));
    if (node.Type === "CmdSubst") return this.printNumber(node.Stmts ?? [], scope);
    if (node.Type !== "ParamExp") return false;
    if (node.Length || numericExpansion.test(text)) return true;
    const variable = scope.textOf(node.Param);
    if (node.Excl) return node.Index !== undefined && !this.isAssociative(variable, scope);
    if (node.Index || node.Repl || !this.isVariable(variable, scope)) return false;
    if (/^\$\{\w+[#%]/.test(text)) return true;
    return node.Exp?.Word === undefined || this.isValue(node.Exp.Word, scope);
  }

  private printNumber(statements: readonly Syntax[], scope: Scope): boolean {
    return statements.every(({ Cmd }) => {
      if (Cmd === undefined) return false;
      if (Cmd.Type === "BinaryCmd" && Cmd.X && Cmd.Y) {
        const isPipe = /^\|[^|]/.test(operatorOf(Cmd, scope));
        return this.printNumber(isPipe ? [Cmd.Y] : [Cmd.X, Cmd.Y], scope);
      }
      if (Cmd.Type === "DeclClause" || Cmd.Type === "TestClause") return true;
      if (Cmd.Type !== "CallExpr") return false;
      const words = (Cmd.Args ?? []).map(scope.textOf);
      if (/^(true|return|exit)?$/.test(words[0] ?? "")) return true;
      if (words[0] === "echo")
        return (Cmd.Args ?? []).slice(1).every((word) => this.isValue(word, scope));
      if (printsNumber.test(words.join(" "))) return true;
      const called = this.scopes.find(({ name }) => name === words[0]);
      return (
        called !== undefined &&
        this.judge(called, () => this.printNumber(called.statements, called))
      );
    });
  }

  private judge(subject: Write | Scope, isNumber: () => boolean): boolean {
    if (this.pending.has(subject)) return true;
    this.pending.add(subject);
    const result = isNumber();
    this.pending.delete(subject);
    return result;
  }
}

/** Scripts share the variables whose names are in capitals. The others stay within their file. */
function mayShare(variable: string, scope: Scope, other: Scope): boolean {
  return variable === variable.toUpperCase() || scope.script === other.script;
}
