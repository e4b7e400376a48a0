// Learns about the user's Pulumi project and its stacks from the files alone, without starting Pulumi or asking its backend.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { homedir } from "node:os";
import path from "node:path";

import { Failure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import { asTree, isTree } from "../../../config/common/tree";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { readPulumiYaml } from "./pulumiYaml";

/** A Pulumi project, as its files describe it. All paths are absolute. */
export interface Project {
  /** The project's Pulumi.yaml or Pulumi.yml. */
  readonly file: string;
  readonly name: string;
  /** The keys below `config:` in Pulumi.yaml. */
  readonly config: Readonly<Record<string, unknown>>;
  /** The directory with the stack files. */
  readonly stacksDirectory: string;
  /** The directory in which the Pulumi program, such as index.js, runs. Paths in a stack file are relative to it. */
  readonly programDirectory: string;
  /**
   * Where the user's program gets the cluster's settings: `true` if it reads the stack file, and `false` if it passes them as arguments to
   * the component `HighlyAvailableCluster`. It is `undefined` if the program's entry file shows neither.
   */
  readonly readsStackFile: boolean | undefined;
}

/** Returns the project in a directory or above it; `undefined` if there is none. */
export function projectAt(directory: string): Project | undefined {
  const file = ["Pulumi.yaml", "Pulumi.yml"]
    .map((fileName) => path.join(directory, fileName))
    .find(existsSync);
  if (file === undefined) {
    return path.dirname(directory) === directory ? undefined : projectAt(path.dirname(directory));
  }
  const relativePath = path.relative("", file);
  const { text, top } = readPulumiYaml(file, relativePath);
  const { name, config, main, stackConfigDir } = top;
  if (typeof name !== "string") throw new Failure(`${relativePath} has no \`name\``);
  const resolvePath = (relative: unknown): string =>
    path.resolve(directory, typeof relative === "string" ? relative : "");
  // `main` may name the program's entry file or its directory. Without `main`, the program is in the project's directory.
  const entry = resolvePath(main);
  const isFile = statSync(entry, { throwIfNoEntry: false })?.isFile() === true;
  const program = isFile ? readLocalFile(entry) : entryFileTextIn(entry);
  const entryDirectory = isFile ? path.dirname(entry) : entry;
  return {
    file,
    name,
    config: asTree(config),
    stacksDirectory: resolvePath(stackConfigDir),
    programDirectory: existsSync(entry) ? entryDirectory : directory,
    // A program in the language Pulumi YAML has no entry file. It is part of Pulumi.yaml, so that file's text is searched.
    readsStackFile: readsStackFile(program ?? text),
  };
}

/** The failure of a command that runs outside of a project. */
export function noProjectFailure(): Failure {
  return new Failure("there is no Pulumi.yaml in this directory or above", {
    fix: "run this command in the project's directory, or create a project with `kubeadm-ha init`",
  });
}

/** Returns the text of a Node.js program's entry file: `main` of its package.json, index.ts or index.js, whichever exists first. */
function entryFileTextIn(directory: string): string | undefined {
  const { main } = readJsonObject(path.join(directory, "package.json"));
  return [...(typeof main === "string" ? [main] : []), "index.ts", "index.js"]
    .map((name) => readLocalFile(path.resolve(directory, name)))
    .find((text) => text !== undefined);
}

/** Guesses {@link Project.readsStackFile} from which of kubeadm-ha's exports the program's source mentions. */
function readsStackFile(program: string): boolean | undefined {
  if (/\bclusterFromStackFile\b/.test(program)) return true;
  return /\bHighlyAvailableCluster\b/.test(program) ? false : undefined;
}

/** Returns where Pulumi looks for a stack file, relative to the current directory. The extension is the same as the project file's. */
export function fileOfStack({ file, stacksDirectory }: Project, stack: string): string {
  return path.relative("", path.join(stacksDirectory, `Pulumi.${stack}${path.extname(file)}`));
}

/** The stack that a file's name belongs to; `undefined` unless it is `Pulumi.<stack>.yaml` or `.yml`. */
export function stackOfFile(file: string): string | undefined {
  return /^Pulumi\.(.+)\.ya?ml$/.exec(path.basename(file))?.[1];
}

/** The names of the stacks that have a stack file. */
export function stacksOf({ file, stacksDirectory }: Project): readonly string[] {
  const extension = path.extname(file);
  const files = existsSync(stacksDirectory) ? readdirSync(stacksDirectory).sort() : [];
  // Pulumi.<stack>.deploy.yaml is not a stack file. It belongs to the service Pulumi Deployments.
  return files
    .filter((fileName) => fileName.endsWith(extension) && !fileName.endsWith(`.deploy${extension}`))
    .flatMap((fileName) => stackOfFile(fileName) ?? []);
}

/**
 * Returns the selected stack, which may have an organization and a project in front of its name. `pulumi stack` would ask the backend,
 * so this reads what `pulumi stack select` has saved.
 *
 * @returns `undefined` if no stack is selected, or if several backends have different stacks selected.
 */
export function selectedStack({ file, name }: Project): string | undefined {
  const { PULUMI_STACK: named, PULUMI_HOME: home } = process.env;
  if (named) return named;
  // Pulumi names the file with the selection after the project, and after the SHA-1 of the path of Pulumi.yaml.
  const digest = createHash("sha1").update(realpathSync(file)).digest("hex");
  const directory = path.join(home || path.join(homedir(), ".pulumi"), "workspaces");
  const { stack, stacks } = readJsonObject(
    path.join(directory, `${name}-${digest}-workspace.json`),
  );
  // The file has either a selected stack for each backend (`stacks`), or a single one (`stack`). The present backend is not known here, so
  // `stacks` only gives an answer if all backends agree.
  const [first, ...others] = isTree(stacks) ? new Set(Object.values(stacks)) : [stack];
  return typeof first === "string" && others.length === 0 ? first : undefined;
}

/** Reads a file with a JSON object. A missing or damaged file gives an empty object. */
function readJsonObject(file: string): Readonly<Record<string, unknown>> {
  const value = jsonIn(readLocalFile(file) ?? "");
  return asTree(value);
}
