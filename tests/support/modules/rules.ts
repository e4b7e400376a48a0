// The rules of the shell's modules, as CONTRIBUTING.md numbers them. The sixth, that a step's files follow from its calls, is how
// components/programs works.
import { floorOf, folderOf } from "./floors";
import { isDeclaration, isRead, type Modules, type Use } from "./modules";

/** A place that breaks a rule. */
export interface Breach {
  readonly rule: 1 | 2 | 3 | 4 | 5;
  readonly path: string;
  /** The variable or the function, as an exception would name it. */
  readonly subject: string;
  readonly what: string;
}

/** Returns all breaches, also those for which an exception is declared. */
export function breachesOf(modules: Modules): Breach[] {
  const ofVariables = [...modules.uses].flatMap(([name, uses]) =>
    uses.flatMap((use) => {
      const found = modules.isParameter(name)
        ? parameterBreach(use, uses)
        : variableBreach(use, uses, modules.ownerOf(name));
      if (found === undefined) return [];
      const [rule, what] = found;
      const place = use.inside ?? "the file";
      // To set a parameter takes an exception of its own.
      const subject = rule === 3 && !isRead(use) ? `${name}=` : name;
      return { rule, path: use.script.path, subject, what: `${place} ${what}` };
    }),
  );
  const ofJson = modules.scripts.flatMap(({ path, jsonFaults, exceptions }) => {
    // An exception may name a whole script.
    const script = exceptions.find((name) => path.endsWith(`/${name}.sh`));
    return jsonFaults.map(({ inside = path, what }): Breach => ({
      rule: 5,
      path,
      subject: script ?? inside,
      what,
    }));
  });
  const all = [...ofVariables, ...floorBreaches(modules), ...ofJson];
  return [...new Map(all.map((breach) => [breachText(breach), breach])).values()];
}

export function breachText({ rule, path, subject, what }: Breach): string {
  return `${path}: rule ${rule}: ${subject}: ${what}`;
}

type Found = readonly [rule: Breach["rule"], what: string] | undefined;

function variableBreach(use: Use, uses: readonly Use[], owner: string | undefined): Found {
  const { script, access, inside } = use;
  const isOwn =
    owner === undefined
      ? uses.some((other) => other.script === script && isDeclaration(other))
      : owner === script.path;
  // A file's function may run a command with another value of the file's own variable.
  const isWrapper = access === "local" && isOwn && /^with(out)?_/.test(inside ?? "");
  if (isWrapper) return undefined;
  if (access === "local" || access === "pass") return [2, "hands it to its callees"];
  if (!isRead(use)) {
    if (isOwn) return undefined;
    if (owner !== undefined) return [1, `assigns it, but ${owner} owns it`];
    return [2, "assigns it, but it is neither local nor set at the top of the file"];
  }
  if (isOwn) return undefined;
  if (owner === undefined) return [2, "reads it, but neither this nor a shared file owns it"];
  const changes = (other: Use): boolean =>
    other.script.path === owner && other.inside !== undefined && other.access === "assign";
  const isResult = inside !== undefined && uses.some(changes);
  return isResult ? [2, `reads what a function of ${owner} has left in it`] : undefined;
}

function parameterBreach(use: Use, uses: readonly Use[]): Found {
  if (use.access === "parameter") return undefined;
  const readers = new Set(
    uses.flatMap((other) => (isRead(other) && !other.script.isEntry ? other.script.path : [])),
  );
  if (isRead(use)) {
    const isOneOfSeveral = readers.size > 1 && readers.has(use.script.path);
    return isOneOfSeveral
      ? [3, "reads this parameter, and another shared file does too"]
      : undefined;
  }
  // A step may have a variable of its own with the name of another step's parameter.
  const asks = uses.some(({ script, access }) => script === use.script && access === "parameter");
  const isPrivate = use.script.isEntry && !asks && readers.size === 0;
  return isPrivate ? undefined : [3, "sets this parameter"];
}

function floorBreaches(modules: Modules): Breach[] {
  const entries = new Set(modules.scripts.flatMap(({ path, isEntry }) => (isEntry ? path : [])));
  return modules.scripts.flatMap((script) =>
    [...modules.importsOf(script)].flatMap(([path, names]) => {
      const isBeside = folderOf(path) === folderOf(script.path);
      const isAllowed = !entries.has(path) && (isBeside || floorOf(path) < floorOf(script.path));
      const what = `comes from ${path}, which is not on a lower floor`;
      return isAllowed
        ? []
        : names.map((subject): Breach => ({ rule: 4, path: script.path, subject, what }));
    }),
  );
}
