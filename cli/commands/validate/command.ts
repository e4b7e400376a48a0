// The command line of `kubeadm-ha validate`, and the choice of the stack files to check. validateFile.ts checks each file.
import { existsSync } from "node:fs";
import path from "node:path";

import type { Command } from "commander";

import { asFailure, Failure } from "../../../config/common/failure";
import {
  fileOfStack,
  noProjectFailure,
  projectAt,
  selectedStack,
  stackOfFile,
  stacksOf,
  type Project,
} from "../../shared/project/project";
import { documentedCommand } from "../../shared/terminal/commandLine";
import { write } from "../../shared/terminal/print";
import { printResult, resultsJson, type ValidationResult } from "./report";
import { validateFile, type ValidationTarget } from "./validateFile";

interface Options {
  readonly stack?: string;
  readonly configFile?: string;
  readonly json?: true;
  readonly localFiles: boolean;
}

/** `kubeadm-ha validate`. */
export function createCommand(): Command {
  return documentedCommand("validate", {
    summary: "check a stack file, without Pulumi and without the hosts",
    description:
      "Checks stack files as `pulumi preview` does, and gives the same advice. It needs neither Pulumi nor its passphrase, so it only sees that secrets are there and encrypted; the keys in `pki` are checked if Pulumi can decrypt them. It does not know the running cluster: only `pulumi preview` refuses a change that the cluster cannot make.",
    examples: [
      ["validate", "check the selected stack's file, or all if none is selected"],
      ["validate --no-local-files Pulumi.*.yaml", "in CI or a pre-commit hook"],
    ],
    exitStatus:
      "0 valid, 1 invalid, 2 nothing was checked, because the cluster's settings are in your own program",
  })
    .argument("[files...]", "the stack files")
    .option("-s, --stack <name>", "the Pulumi stack (default: the selected one)")
    .option("--config-file <file>", "the stack file (default: Pulumi.<stack>.yaml)")
    .option(
      "--no-local-files",
      "do not check what this machine must have: the SSH key, known_hosts, the files that settings name, and the passphrase for `pki`",
    )
    .option("--json", "print the result as JSON")
    .action(run);
}

function run(files: readonly string[], options: Options): void {
  const results = targetsOf(files, options).map((target): ValidationResult => {
    try {
      return validateFile(target, options);
    } catch (error) {
      return { file: target.fileName, verdict: "invalid", failure: asFailure(error) };
    }
  });
  if (options.json) write(resultsJson(results));
  else results.forEach(printResult);
  const verdicts = results.map(({ verdict }) => verdict);
  if (verdicts.includes("invalid")) process.exitCode = 1;
  // The third verdict is "unchecked". If all files have that verdict, nothing was checked.
  else if (!verdicts.includes("valid")) process.exitCode = 2;
}

/** Returns the files to check, each with its project and stack: the files on the command line, or else the default files. */
function targetsOf(
  files: readonly string[],
  { stack, configFile }: Options,
): readonly ValidationTarget[] {
  const currentProject = (): Project => projectAt(process.cwd()) ?? noProject();
  // A file's stack is the one of `--stack`, or else the one in the file's name, or else the selected stack.
  const targetOfFile = (file: string, project: Project): ValidationTarget =>
    targetOf(project, file, stack ?? stackOfFile(file) ?? selectedStack(project));
  const targets = [
    // A Git hook runs at the top of a repository, which may have several projects, so each file's own project is looked up.
    ...files.map((file) =>
      targetOfFile(file, projectAt(path.dirname(path.resolve(file))) ?? currentProject()),
    ),
    ...(configFile === undefined ? [] : [targetOfFile(configFile, currentProject())]),
  ];
  return targets.length > 0 ? targets : defaultTargets(currentProject(), stack);
}

/** Returns the file of the named or selected stack, or else all stack files. */
function defaultTargets(
  project: Project,
  stack = selectedStack(project),
): readonly ValidationTarget[] {
  const allStacks = stacksOf(project);
  const fileOf = (name: string): string => fileOfStack(project, name);
  const names = stack === undefined ? allStacks : [path.basename(stack)];
  const allFilesExist = names.length > 0 && names.every((name) => existsSync(fileOf(name)));
  if (allFilesExist) return names.map((name) => targetOf(project, fileOf(name), name));
  // A Pulumi program that passes the settings as arguments needs no stack file. `project.file`, its Pulumi.yaml, is reported as unchecked.
  if (project.readsStackFile === false) return [targetOf(project, project.file, stack)];
  const missing = stack === undefined ? "stack file" : fileOf(path.basename(stack));
  const fix =
    allStacks.length > 0
      ? `choose one of ${allStacks.join(", ")} with --stack`
      : "run `kubeadm-ha init`";
  throw new Failure(`there is no ${missing}`, fix);
}

/**
 * Describes one file to check. The stack's short name is the cluster's default name, and is validated too. So an unknown stack is called
 * `cluster`, which is a valid name.
 */
function targetOf(project: Project, fileName: string, stack = "cluster"): ValidationTarget {
  return { project, fileName, stack, defaultName: path.basename(stack) };
}

function noProject(): never {
  throw noProjectFailure();
}
