// Finds the Pulumi project to which a command such as `kubeadm-ha init` adds a stack, or writes the files of a new project.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../../config/common/failure";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { addToGitignore } from "../project/gitignore";
import { projectAt } from "../project/project";
import { readPulumiYaml } from "../project/pulumiYaml";
import { packageDirectory } from "../terminal/packageDirectory";

/**
 * The name of every project that this file creates. The name is part of each resource's URN, so with one fixed name a stack can move
 * between a Git clone of kubeadm-ha and a new project.
 */
const projectName = "kubeadm-ha";

const programText = `// The cluster that Pulumi.<stack>.yaml describes.
module.exports = require("kubeadm-ha").clusterFromStackFile();
`;

const projectFile = (main: string): string => `name: ${projectName}
description: A highly available Kubernetes cluster
requiredPulumiVersion: ">=3.259.0"
main: ${main}
runtime:
  name: nodejs
  options:
    typescript: false
`;

/** What `kubeadm-ha backup` and `kubeadm-ha monitoring` write, and the manual's file with the backups' credentials. */
const pathsWithSecrets = ["/backups/", "/monitoring/", "/backup.env"];

const gitignoreText = `node_modules/
# These contain secrets.
${pathsWithSecrets.join("\n")}
`;

/** The Pulumi project in the current directory. */
export interface SetupProject {
  readonly name: string;
  /** Whether Pulumi.yaml has the key `backend`, which says where the state is kept. */
  readonly hasBackend: boolean;
  /** Whether the program is known to take the cluster from the stack file. */
  readonly readsStackFile: boolean;
  /** The texts of the files that the project still needs, by file name. */
  readonly missing: ReadonlyMap<string, string>;
}

/**
 * Returns the project in the current directory, or describes a new project. Nothing is written yet.
 *
 * @throws Failure if a file of the user is in the way.
 */
export function findProject(): SetupProject {
  if (["Pulumi.yaml", "Pulumi.yml", "Pulumi.json"].some((file) => existsSync(file))) {
    return existingProject();
  }
  // The Pulumi program uses `require`, so it needs the extension .cjs in a package of ES modules.
  const main = /"type"\s*:\s*"module"/.test(readLocalFile("package.json") ?? "")
    ? "index.cjs"
    : "index.js";
  if (existsSync(main) && readFileSync(main, "utf8") !== programText) {
    throw new Failure(`there is another ${main} here`, "run this command in an empty directory");
  }
  // Pulumi.yaml is written last, because a directory that has it counts as a complete project.
  const files = [
    [main, programText],
    [".gitignore", gitignoreText],
    ["Pulumi.yaml", projectFile(main)],
  ] as const;
  const missing = new Map(files.filter(([file]) => !existsSync(file)));
  return { name: projectName, hasBackend: false, readsStackFile: true, missing };
}

/** Describes the Pulumi project that the current directory already has, or throws if no stack file can be added to it. */
function existingProject(): SetupProject {
  const here = process.cwd();
  // A project with only a Pulumi.yml or a Pulumi.json stays `undefined` here, and is refused below.
  const project = existsSync("Pulumi.yaml") ? projectAt(here) : undefined;
  const fix = "run this command in an empty directory";
  if (project?.stacksDirectory !== here || project.programDirectory !== here) {
    throw new Failure(
      "a stack can only be added to a project whose Pulumi.yaml, program and stack files are in one directory",
      fix,
    );
  }
  const { name, file, readsStackFile } = project;
  if (readsStackFile === false) {
    throw new Failure(
      "this project has its cluster's settings in its program, not in a stack file",
      fix,
    );
  }
  const hasBackend = "backend" in readPulumiYaml(file, "Pulumi.yaml").top;
  return { name, hasBackend, readsStackFile: readsStackFile === true, missing: new Map() };
}

/** Writes the files that a project needs, and completes its .gitignore. A file that has appeared meanwhile is an error, and is not overwritten. */
export function writeProject({ missing }: SetupProject): void {
  for (const [file, text] of missing) writeFileSync(file, text, { flag: "wx" });
  addToGitignore(".", ["node_modules/", ...pathsWithSecrets]);
}

/** Returns the directory of the manual, relative to the project. */
export function docsDirectory(): string {
  return path.join(installedPackage() ?? "node_modules/kubeadm-ha", "docs");
}

/** Returns the relative path from which a program in the current directory loads a package; `undefined` if it is not installed. */
export function installedPackage(name = "kubeadm-ha"): string | undefined {
  // `require.resolve` would also search NODE_PATH, which pnpm sets for this command, but not for Pulumi.
  for (let directory = process.cwd(); ; directory = path.dirname(directory)) {
    const installed = path.join(directory, "node_modules", name);
    if (existsSync(installed)) return path.relative(".", installed);
    // In a Git clone of kubeadm-ha, the package is not in node_modules, but is the clone itself.
    if (name === "kubeadm-ha" && directory === packageDirectory)
      return path.relative(".", directory) || ".";
    if (directory === path.dirname(directory)) return undefined;
  }
}
