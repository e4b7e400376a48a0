import { existsSync } from "node:fs";

import { load } from "js-yaml";

import { readLocalFile } from "../config/sources/readLocalFile";
import { stackFileOf, type StackFile } from "../config/sources/stackFile";
import { parseStackText } from "../config/sources/stackText";
import { Failure } from "./failure";
import { runPulumi } from "./pulumi";

/** A value as `pulumi config --json` lists it. */
interface ConfigValue {
  readonly value?: string;
  readonly secret?: boolean;
}

/**
 * Reads a stack's configuration as Pulumi passes it to a program, with the text of its file. A program's stack need not have a file.
 *
 * @param selected Pulumi's options that choose the stack.
 * @param configFile default: `Pulumi.<stack>.yaml`.
 */
export async function readConfiguration(
  stack: string,
  selected: readonly string[],
  configFile: string | undefined,
): Promise<{ readonly stackFile: StackFile; readonly text: string }> {
  const fileName = configFile ?? `Pulumi.${stack}.yaml`;
  const projectFile = readLocalFile("Pulumi.yaml") ?? readLocalFile("Pulumi.yml");
  const exists = existsSync(fileName);
  if (projectFile === undefined || (!exists && configFile !== undefined)) {
    const missing = exists ? "Pulumi.yaml" : fileName;
    throw new Failure(`there is no ${missing} here; run this command in the project's folder`);
  }
  const listed = exists
    ? await runPulumi([
        "config",
        "--json",
        "--show-secrets",
        ...selected,
        "--config-file",
        fileName,
      ])
    : "{}";
  const { name: project } = load(projectFile) as { name: string };
  const prefix = `${project}:`;
  const own = Object.entries(JSON.parse(listed) as Record<string, ConfigValue>)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => [key.slice(prefix.length), value] as const);
  const texts = own.flatMap(([key, { value }]) => (value === undefined ? [] : [[key, value]]));
  const text = readLocalFile(fileName) ?? "";
  const stackFile = stackFileOf(
    {
      fileName,
      defaultName: stack,
      encryptedKeys: own.flatMap(([key, { secret }]) => (secret === true ? [key] : [])),
      text: parseStackText(text, project),
    },
    Object.fromEntries(texts) as Record<string, string>,
  );
  return { stackFile, text };
}
