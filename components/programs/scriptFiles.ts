// Reads the files of components/scripts, and follows their `# Uses` lines, which `npm run shell:modules` writes from their calls.
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { assignments } from "../text/assignments";
import { withoutUsesLines } from "./compact";
import { networkVariables } from "./networkVariables";

const directory = join(__dirname, "..", "scripts");

/** A script's name is its file's without `.sh`. A host gets the scripts without our subdirectories, so no two may have the same name. */
const pathByName = new Map(
  readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".sh") || path.endsWith(".jq"))
    .map((path) => [basename(path, ".sh"), join(directory, path)]),
);

const sources = new Map<string, string>();

function sourceOf(name: string): string {
  const file = pathByName.get(name);
  if (file === undefined) throw new Error(`${directory} has no script ${name}`);
  return sources.getOrInsertComputed(name, () => readFileSync(file, "utf8"));
}

/** Returns a script as a host gets it. `NAME.jq` becomes a script that sets `JQ_NAME`, because a program on standard input has no files. */
export function scriptText(name: string): string {
  if (name.endsWith(".jq")) return assignments({ [jqVariableOf(name)]: sourceOf(name) });
  return withoutUsesLines(sourceOf(name)) + networkVariables(name);
}

/** The variable that has the text of a jq file. */
export function jqVariableOf(path: string): string {
  return `JQ_${basename(path, ".jq").toUpperCase().replaceAll("-", "_")}`;
}

/** A script from which another one takes functions or variables. */
interface Import {
  readonly name: string;
  readonly givesVariables: boolean;
}

const imports = new Map<string, readonly Import[]>();

function importsOf(script: string): readonly Import[] {
  return imports.getOrInsertComputed(script, () => {
    const lines = sourceOf(script).match(/^# Uses [\w/-]+\.(sh|jq) \(.*$/gm) ?? [];
    return [...lines.join().matchAll(/(\S+) \((.*?)\)/g)].map(([, path = "", names = ""]) => ({
      name: basename(path, ".sh"),
      givesVariables: /[A-Z]/.test(names),
    }));
  });
}

/**
 * Returns these scripts, and all that they use, in the order in which they are loaded. Each comes after those whose variables it uses.
 * lib.sh is the first, and a step's own script, which calls functions while it is loaded, is the last.
 */
export function withImports(shared: readonly string[], step?: string): string[] {
  // lib.sh only uses other files for the lock and the baseline, which such a step does not have.
  const isUnlocked = step !== undefined && /^export WITHOUT_LOCK=yes\b/m.test(sourceOf(step));
  const used = new Set([...shared, ...(step === undefined ? [] : [step])]);
  // A loop over a Set also visits what is added meanwhile.
  for (const script of used) {
    if (script !== "lib" || !isUnlocked) for (const { name } of importsOf(script)) used.add(name);
  }
  const [begun, ordered] = [new Set<string>(), new Set<string>(used.has("lib") ? ["lib"] : [])];
  const place = (script: string): void => {
    if (begun.has(script) || ordered.has(script)) return;
    begun.add(script);
    for (const { name, givesVariables } of importsOf(script)) if (givesVariables) place(name);
    ordered.add(script);
  };
  for (const script of [...used].sort()) if (script !== step) place(script);
  return [...ordered, ...(step === undefined ? [] : [step])];
}

/** Returns the scripts that a script's services load by their paths on the host. */
export function loadedByServicesOf(script: string): string[] {
  const paths = sourceOf(script).matchAll(/\$SCRIPTS\/shared\/([\w-]+)\.sh/g);
  return [...paths].map(([, name = ""]) => name);
}
