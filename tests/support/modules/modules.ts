// Relates the shell scripts to each other: which file owns a variable or a function, and what each file takes from the others.
import { floorOf } from "./floors";
import type { Script } from "./script";
import type { VariableUse } from "./variables";

/** A use of a variable, with its script. */
export type Use = VariableUse & { readonly script: Script };

export class Modules {
  /** The uses of each variable, without those of ordinary locals, and without what is only set for programs. */
  readonly uses: ReadonlyMap<string, readonly Use[]>;
  private readonly fileOfFunction: ReadonlyMap<string, Script>;

  /** @param generated the path of the file for which components/programs generates a variable, by the variable's name. */
  constructor(
    readonly scripts: readonly Script[],
    private readonly generated: ReadonlyMap<string, string>,
  ) {
    this.fileOfFunction = new Map(
      scripts
        .filter(({ path }) => !path.startsWith("launch/"))
        .flatMap((script) => script.defines.map((name) => [name, script] as const))
        .filter(([name]) => name !== "main"),
    );
    const all = scripts.flatMap((script) => script.variables.map((use) => ({ ...use, script })));
    const read = new Set(all.flatMap(({ name, access }) => (access === "read" ? name : [])));
    const matters = ({ name, access, command }: Use): boolean => {
      if (access === "pass") return read.has(name) && this.fileOfFunction.has(command ?? "");
      if (access === "local") return read.has(name) && name === name.toUpperCase();
      return access !== "export" || read.has(name);
    };
    this.uses = Map.groupBy(all.filter(matters), ({ name }) => name);
  }

  /** Whether a variable comes from outside: a script asks for it, or none sets it. */
  isParameter(name: string): boolean {
    const uses = this.uses.get(name) ?? [];
    if (this.generated.has(name) || name !== name.toUpperCase()) return false;
    return uses.some(({ access }) => access === "parameter") || uses.every(isRead);
  }

  /** The path of the shared file that sets a variable outside its functions. Of several, it is the lowest. */
  ownerOf(name: string): string | undefined {
    if (this.isParameter(name)) return undefined;
    const paths = (this.uses.get(name) ?? []).flatMap((use) =>
      isDeclaration(use) && !use.script.isEntry ? use.script.path : [],
    );
    return this.generated.get(name) ?? paths.sort((a, b) => floorOf(a) - floorOf(b))[0];
  }

  /** The functions and variables that a script takes from other files, by their paths. */
  importsOf(script: Script): ReadonlyMap<string, readonly string[]> {
    const functions = script.mayCall
      .filter((name) => !script.defines.includes(name))
      .map((name) => [this.fileOfFunction.get(name)?.path, name] as const);
    const variables = script.variables
      .filter(({ access }) => access !== "local")
      .map(({ name }) => [this.ownerOf(name), name] as const);
    const imports = new Map<string, string[]>();
    for (const [path, name] of [...functions, ...variables]) {
      if (path === undefined || path === script.path) continue;
      const names = imports.getOrInsert(path, []);
      if (!names.includes(name)) names.push(name);
    }
    return imports;
  }

  /** The parameters that a script reads. */
  parametersOf(script: Script): string[] {
    const read = new Set(script.variables.filter(isRead).map(({ name }) => name));
    return [...read].filter((name) => this.isParameter(name)).sort();
  }
}

export function isRead({ access }: VariableUse): boolean {
  return access === "read";
}

/** Whether a script gives the variable a value outside its functions. */
export function isDeclaration({ access, inside }: VariableUse): boolean {
  return inside === undefined && (access === "assign" || access === "export");
}
