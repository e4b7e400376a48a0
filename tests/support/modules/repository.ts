// The modules of components/scripts, and the lines at the top of each script that say what it takes from others.
import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";

import { arraysByScript } from "../../../components/programs/networkVariables";
import { jqVariableOf } from "../../../components/programs/scriptFiles";
import { usesLines, withUsesLines } from "../shellCalls";
import { Modules } from "./modules";
import { readScript, type Script } from "./script";

const checkout = join(__dirname, "..", "..", "..");

/** The folder with the scripts. */
export const scriptsFolder = join(checkout, "components", "scripts");

export function readModules(folder = scriptsFolder): Modules {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
  const generated = paths.flatMap((path) => {
    const arrays = Object.keys(arraysByScript[basename(path, ".sh")] ?? {});
    const names = path.endsWith(".jq") ? [jqVariableOf(path)] : path.endsWith(".sh") ? arrays : [];
    return names.map((name) => [name, path] as const);
  });
  const scripts = paths
    .filter((path) => path.endsWith(".sh"))
    .map((path) => cachedScript(path, readFileSync(join(folder, path), "utf8")));
  return new Modules(scripts, new Map(generated));
}

/** Returns the text that a script should have, with its lines `# Uses` and, for a shared file, `# Reads the parameters`. */
export function wantedText(modules: Modules, script: Script): string {
  const everywhere = modules.scripts.flatMap(({ exceptions }) => exceptions);
  const parameters = modules.parametersOf(script).filter((name) => !everywhere.includes(name));
  const lines = usesLines(modules.importsOf(script), script.isEntry ? [] : parameters);
  const text = readFileSync(join(scriptsFolder, script.path), "utf8");
  return script.path.startsWith("launch/") ? text : withUsesLines(text, lines);
}

const readers = ["../shellCalls", "../shellSyntax", "json", "script", "variables"]
  .map((name) => readFileSync(join(__dirname, `${name}.ts`), "utf8"))
  .join("");

/** Parsing all scripts takes twenty seconds, which is too long after each edit. */
function cachedScript(path: string, text: string): Script {
  const folder = join(checkout, "node_modules", ".cache", "shell-modules");
  const file = join(
    folder,
    createHash("sha256")
      .update(readers + path + text)
      .digest("hex"),
  );
  if (!existsSync(file)) {
    mkdirSync(folder, { recursive: true });
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(readScript(path, text)));
    renameSync(`${file}.${process.pid}`, file);
  }
  return JSON.parse(readFileSync(file, "utf8")) as Script;
}
