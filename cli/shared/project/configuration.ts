// Finds the stack that a command is for, and reads its configuration with `pulumi config`. stack.ts validates the result.
import { existsSync } from "node:fs";
import path from "node:path";

import { stackTagsIn } from "../../../config/checks/tagProblems";
import { Failure } from "../../../config/common/failure";
import { readLocalFile, resolvePathsFrom } from "../../../config/sources/readLocalFile";
import { stackFileOf, type StackFile } from "../../../config/sources/stackFile";
import { parseStackText } from "../../../config/sources/stackText";
import { fileOfStack, noProjectFailure, projectAt, type Project } from "./project";
import { runPulumi } from "./pulumi";
import { readPulumiYaml } from "./pulumiYaml";

/** A value as `pulumi config --json` lists it. */
interface ConfigValue {
  readonly value?: string;
  readonly secret?: boolean;
}

/**
 * Reads a stack's configuration as Pulumi passes it to the user's Pulumi program, and the text of the stack file. The file may be missing
 * if that program has the settings in its code.
 *
 * Side effect: from this call on, relative paths in the settings start at the program's directory (`resolvePathsFrom`).
 *
 * @param stack the stack's name.
 * @param stackFlags the command-line options that make Pulumi choose this stack, such as `--stack prod`; none for the selected stack.
 * @param configFile the stack file. Default: the file that Pulumi would take.
 */
export async function readConfiguration(
  stack: string,
  stackFlags: readonly string[],
  configFile: string | undefined,
): Promise<{ readonly stackFile: StackFile; readonly text: string }> {
  const project = projectAt(process.cwd());
  const fileName = configFile ?? defaultStackFile(project, stack);
  const exists = existsSync(fileName);
  if (project === undefined) throw noProjectFailure();
  if (!exists && configFile !== undefined)
    throw new Failure(`there is no ${fileName} here`, "correct the path after --config-file");
  resolvePathsFrom(project.programDirectory);
  const json = exists ? await listConfiguration(stackFlags, fileName) : "{}";
  // Pulumi lists each key as PROJECT:NAME. Keys with another prefix configure providers, and are no settings of ours.
  const prefix = `${project.name}:`;
  const projectValues = Object.entries(JSON.parse(json) as Record<string, ConfigValue>)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => [key.slice(prefix.length), value] as const);
  const decryptedValues = projectValues.flatMap(([key, { value }]) =>
    value === undefined ? [] : [[key, value]],
  );
  const text = readLocalFile(path.resolve(fileName)) ?? "";
  const stackFile = stackFileOf(
    {
      fileName,
      defaultName: stack,
      encryptedKeys: projectValues.flatMap(([key, { secret }]) => (secret === true ? [key] : [])),
      text: parseStackText(text, project.name),
      tags: stackTagsIn(text, project.name),
    },
    Object.fromEntries(decryptedValues) as Record<string, string>,
  );
  return { stackFile, text };
}

/** Returns the JSON that `pulumi config` prints, with the secrets decrypted. */
async function listConfiguration(stackFlags: readonly string[], fileName: string): Promise<string> {
  try {
    return await runPulumi([
      "config",
      "--json",
      "--show-secrets",
      ...stackFlags,
      "--config-file",
      fileName,
    ]);
  } catch (error) {
    // Pulumi's message does not say why a file is invalid YAML. `readPulumiYaml` is only called to throw a better message in that case.
    readPulumiYaml(path.resolve(fileName), fileName);
    throw error;
  }
}

/** The command-line options that choose a stack and a cluster. */
export interface StackOptions {
  /** Default: the selected stack. */
  readonly stack?: string | undefined;
  /** Default: `Pulumi.<stack>.yaml`. */
  readonly configFile?: string | undefined;
  /** The name of the cluster's Pulumi component. Default: the stack's only cluster. */
  readonly cluster?: string | undefined;
}

/** The stack that a command's options choose, before its settings are checked. */
export interface ChosenStack {
  readonly name: string;
  /** Pulumi's options that choose the stack, such as `--stack prod`. */
  readonly selected: readonly string[];
  readonly stackFile: StackFile;
  /** The text of the stack file. */
  readonly text: string;
}

/** Asks Pulumi for the stack that these options choose. Pulumi starts at once, so the caller can do other work before it awaits. */
export async function chooseStack({ stack, configFile }: StackOptions): Promise<ChosenStack> {
  const selected = stack === undefined ? [] : ["--stack", stack];
  // `--stack` may have an organization and a project in front of the name.
  const name = stack?.split("/").pop() ?? (await runPulumi(["stack", "--show-name"])).trim();
  return { name, selected, ...(await readConfiguration(name, selected, configFile)) };
}

/**
 * Returns the path at which Pulumi expects the stack file. If no file is there, but `Pulumi.<stack>.yaml` is in the current directory,
 * that file is taken, because the user may pass it to Pulumi with `--config-file`.
 */
function defaultStackFile(project: Project | undefined, stack: string): string {
  const here = `Pulumi.${stack}.yaml`;
  const inProject = project === undefined ? here : fileOfStack(project, stack);
  return [inProject, here].find(existsSync) ?? inProject;
}
