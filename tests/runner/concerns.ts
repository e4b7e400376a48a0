import { existsSync, readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { fileOf, isNamed, scenarios } from "./scenarios";

/** For each folder of scenarios, and for single scenarios: parts of the paths of the files that they test. */
export const concerns = JSON.parse(
  readFileSync(path.join(checkout, "tests", "e2e", "concerns.json"), "utf8"),
) as Readonly<Record<string, readonly string[]>>;

/** A file that concerns more than this share of the scenarios has no subject. It would only take the time of those whose turn it is. */
const widestSubject = 1 / 3;

/** Why a change concerns a scenario. */
export interface Concern {
  /** Each changed file has the weight 1, which is divided among the scenarios that it concerns. So a narrow subject weighs most. */
  readonly weight: number;
  /** The changed files, the narrowest first. */
  readonly files: readonly string[];
}

/** Whether a path contains a part, in any case. Tests never match, and a page matches only a part that begins with "docs/". */
export function matches(file: string, part: string): boolean {
  if (/^(lab\/)?tests\//.test(file)) return false;
  if (file.startsWith("docs/") && !part.startsWith("docs/")) return false;
  return file.toLowerCase().includes(part.toLowerCase());
}

/** The names of the scenarios that changed files concern: by concerns.json, or because a scenario consists of such a file. */
export function concernedBy(changed: readonly string[]): ReadonlyMap<string, Concern> {
  const tests = scenarios.map((scenario) => {
    const own = withImports(fileOf(scenario));
    const parts = Object.entries(concerns).flatMap(([name, some]) =>
      isNamed(scenario, name) ? some : [],
    );
    const isOf = (file: string): boolean =>
      own.has(file) || parts.some((part) => matches(file, part));
    return { scenario: scenario.scenario, isOf };
  });
  const subjects = changed
    .map((file) => ({ file, concerned: tests.filter(({ isOf }) => isOf(file)) }))
    .filter(({ concerned }) => concerned.length <= scenarios.length * widestSubject)
    .sort((a, b) => a.concerned.length - b.concerned.length);
  const found = new Map<string, Concern>();
  for (const { file, concerned } of subjects) {
    for (const { scenario } of concerned) {
      const { weight, files } = found.get(scenario) ?? { weight: 0, files: [] };
      found.set(scenario, { weight: weight + 1 / concerned.length, files: [...files, file] });
    }
  }
  return found;
}

/** A file, and the files below tests/ that it imports, also through others. */
function withImports(first: string): ReadonlySet<string> {
  const files = new Set([first]);
  for (const file of files) for (const imported of importsOf(file)) files.add(imported);
  return files;
}

const knownImports = new Map<string, readonly string[]>();

function importsOf(file: string): readonly string[] {
  const imports =
    knownImports.get(file) ??
    [...readFileSync(path.join(checkout, file), "utf8").matchAll(/from "(\.[^"]+)"/g)]
      .map(([, name = ""]) => path.join(path.dirname(file), `${name}.ts`))
      .filter((one) => one.startsWith("tests/") && existsSync(path.join(checkout, one)));
  knownImports.set(file, imports);
  return imports;
}
