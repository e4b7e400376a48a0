import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../../config/common/failure";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { projectAt } from "../project/project";
import { readPulumiYaml } from "../project/pulumiYaml";
import { packageFolder } from "../terminal/packageFolder";

/** The name is part of the identity of all resources. With the same one, a stack can move between a clone and a project. */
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

const gitignoreText = `node_modules/
# What \`kubeadm-ha backup\` and \`kubeadm-ha monitoring\` write contains secrets.
/backups/
/monitoring/
`;

/** The Pulumi project in the current folder. */
export interface Project {
  readonly name: string;
  /** Whether its Pulumi.yaml says where the state is. */
  readonly hasBackend: boolean;
  /** Whether its program is known to take the cluster from the stack file. */
  readonly readsStackFile: boolean;
  /** The files that it still needs: text by name. */
  readonly missing: ReadonlyMap<string, string>;
}

/**
 * The project in the current folder, or a new one.
 *
 * @throws Failure if a file of the user is in the way.
 */
export function findProject(): Project {
  if (["Pulumi.yaml", "Pulumi.yml", "Pulumi.json"].some((file) => existsSync(file))) {
    return existingProject();
  }
  const main = /"type"\s*:\s*"module"/.test(readLocalFile("package.json") ?? "")
    ? "index.cjs"
    : "index.js";
  if (existsSync(main) && readFileSync(main, "utf8") !== programText) {
    throw new Failure(`there is another ${main} here`, "run this command in an empty directory");
  }
  // Pulumi.yaml is the last: a folder that has it counts as a complete project.
  const files = [
    [main, programText],
    [".gitignore", gitignoreText],
    ["Pulumi.yaml", projectFile(main)],
  ] as const;
  const missing = new Map(files.filter(([file]) => !existsSync(file)));
  return { name: projectName, hasBackend: false, readsStackFile: true, missing };
}

function existingProject(): Project {
  const here = process.cwd();
  const project = existsSync("Pulumi.yaml") ? projectAt(here) : undefined;
  const fix = "run this command in an empty directory";
  if (project?.stacksFolder !== here || project.programFolder !== here) {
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

/** Writes the files that a project needs. One that has appeared meanwhile is an error. */
export function writeProject({ missing }: Project): void {
  for (const [file, text] of missing) writeFileSync(file, text, { flag: "wx" });
}

/** The folder of the manual, relative to the project. */
export function docsFolder(): string {
  return path.join(installedPackage() ?? "node_modules/kubeadm-ha", "docs");
}

/** A package that a program in the current folder loads, relative to that folder; `undefined` if it is not installed. */
export function installedPackage(name = "kubeadm-ha"): string | undefined {
  // `require.resolve` would also search NODE_PATH, which pnpm sets for this command, but not for Pulumi.
  for (let directory = process.cwd(); ; directory = path.dirname(directory)) {
    const installed = path.join(directory, "node_modules", name);
    if (existsSync(installed)) return path.relative(".", installed);
    if (name === "kubeadm-ha" && directory === packageFolder)
      return path.relative(".", directory) || ".";
    if (directory === path.dirname(directory)) return undefined;
  }
}
