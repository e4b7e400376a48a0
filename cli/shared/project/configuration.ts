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
 * Reads a stack's configuration as Pulumi passes it to a program, with the text of its file. A program's stack need not have a file.
 * From then on, relative paths in the settings begin where Pulumi runs the program, wherever the command runs.
 *
 * @param selected Pulumi's options that choose the stack.
 * @param configFile default: the file that Pulumi takes.
 */
export async function readConfiguration(
  stack: string,
  selected: readonly string[],
  configFile: string | undefined,
): Promise<{ readonly stackFile: StackFile; readonly text: string }> {
  const project = projectAt(process.cwd());
  const fileName = configFile ?? defaultStackFile(project, stack);
  const exists = existsSync(fileName);
  if (project === undefined) throw noProjectFailure();
  if (!exists && configFile !== undefined)
    throw new Failure(`there is no ${fileName} here`, "correct the path after --config-file");
  resolvePathsFrom(project.programFolder);
  const listed = exists
    ? await runPulumi([
        "config",
        "--json",
        "--show-secrets",
        ...selected,
        "--config-file",
        fileName,
      ]).catch((error: unknown) => {
        // For a file that is no YAML, this throws a message that names the cause. Pulumi's own does not.
        readPulumiYaml(path.resolve(fileName), fileName);
        throw error;
      })
    : "{}";
  const prefix = `${project.name}:`;
  const projectValues = Object.entries(JSON.parse(listed) as Record<string, ConfigValue>)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => [key.slice(prefix.length), value] as const);
  const texts = projectValues.flatMap(([key, { value }]) =>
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
    Object.fromEntries(texts) as Record<string, string>,
  );
  return { stackFile, text };
}

/** Which stack a command is for: its options. */
export interface StackOptions {
  /** Default: the selected stack. */
  readonly stack?: string | undefined;
  /** Default: `Pulumi.<stack>.yaml`. */
  readonly configFile?: string | undefined;
  /** The component's name. Default: that of the only cluster. */
  readonly cluster?: string | undefined;
}

/** The stack that a command's options choose, before its settings are checked. */
export interface ChosenStack {
  readonly name: string;
  /** Pulumi's options that choose it. */
  readonly selected: readonly string[];
  readonly stackFile: StackFile;
  /** The text of its file. */
  readonly text: string;
}

/** Asks Pulumi for the stack that these options choose. Pulumi has been started when this function returns. */
export async function chooseStack({ stack, configFile }: StackOptions): Promise<ChosenStack> {
  const selected = stack === undefined ? [] : ["--stack", stack];
  // `--stack` may have an organization and a project in front of the name.
  const name = stack?.split("/").pop() ?? (await runPulumi(["stack", "--show-name"])).trim();
  return { name, selected, ...(await readConfiguration(name, selected, configFile)) };
}

/** If Pulumi's own is missing, one with the usual name in the current folder counts: the user may name it to Pulumi with `--config-file`. */
function defaultStackFile(project: Project | undefined, stack: string): string {
  const here = `Pulumi.${stack}.yaml`;
  const inProject = project === undefined ? here : fileOfStack(project, stack);
  return [inProject, here].find(existsSync) ?? inProject;
}
