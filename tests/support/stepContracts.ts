import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { stepNames, steps } from "../../components/steps/steps";

const components = join(__dirname, "..", "..", "components");

const scripts = join(components, "scripts");
const paths = readdirSync(scripts, { recursive: true, encoding: "utf8" }).filter((path) =>
  path.endsWith(".sh"),
);

type Kind = "steps" | "shared" | "launch";

function kindOf(path: string): Kind {
  const [folder] = path.split("/");
  return folder === "steps" || folder === "launch" ? folder : "shared";
}

/** The names of all scripts, or of those of some kinds, without `.sh`. */
export function scriptNames(...of: readonly Kind[]): string[] {
  return paths
    .filter((path) => of.length === 0 || of.includes(kindOf(path)))
    .map((path) => basename(path, ".sh"));
}

/** A script's path below `components/scripts`, such as `lib/wait.sh`. */
export function scriptPath(name: string): string {
  const path = paths.find((one) => basename(one, ".sh") === name);
  if (path === undefined) throw new Error(`there is no ${name}.sh`);
  return path;
}

/** A script's text, comments and all. */
export function scriptText(name: string): string {
  return readFileSync(join(scripts, scriptPath(name)), "utf8");
}

/** Replaces a script's text in the repository. */
export function writeScript(name: string, text: string): void {
  writeFileSync(join(scripts, scriptPath(name)), text);
}

/** The parameters that a script says it takes, by `: "${NAME:?}"`, or `"${NAME?}"` where they may be empty, or `"${NAME:=}"` where they may be missing. */
export function scriptContract(name: string): { required: string[]; mayBeEmpty: string[] } {
  const text = scriptText(name);
  const lines = text.split("\n").filter((line) => line.trimStart().startsWith(": "));
  const names = (pattern: RegExp): string[] =>
    lines.flatMap((line) => [...line.matchAll(pattern)].map((found) => found[1] ?? ""));
  return {
    required: names(/"\$\{([A-Z0-9_]+):\?\}"/g),
    mayBeEmpty: names(/"\$\{([A-Z0-9_]+)(?:\?|:=)\}"/g),
  };
}

/** The parameters that each step's definition says its script reads. */
export function typedContracts(): ReadonlyMap<string, readonly string[]> {
  return new Map(
    stepNames.map((step) => {
      const hostName = step === "claim" ? [] : ["HOST_NAME"];
      return [step, [...new Set([...hostName, ...Object.keys(steps[step].parameters)])]];
    }),
  );
}
