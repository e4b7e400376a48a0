#!/usr/bin/env node
// The entry point of the `kubeadm-ha` executable. program.ts lists its commands.
import { CommanderError } from "commander";

import { Failure } from "../config/common/failure";
import { requireNodeVersion } from "../config/common/nodeVersion";
import { refuseWithHint } from "./hints";
import { insertOptions, splitLeadingOptions } from "./leadingOptions";
import { commandNames, createProgram, loadCommand } from "./program";
import { note } from "./shared/terminal/print";

/** Reports an error and sets the exit code. What the user can fix (a {@link Failure}, or a file that is unusable) gets no stack trace. */
function fail(error: Error, exitCode = 1): void {
  if (error instanceof CommanderError) {
    // Commander has printed its message, the help or the version.
    process.exitCode = error.exitCode === 0 ? 0 : exitCode;
    return;
  }
  const { message, stack = message } = error;
  const isUserError = error instanceof Failure || "syscall" in error;
  note(`error: ${isUserError ? message : stack}`);
  process.exitCode = exitCode;
}

// After `| head`, for example, standard output is closed early. The command must still finish its work.
process.stdout.on("error", () => undefined);

// In `kubeadm-ha --stack prod status`, the leading options are `--stack prod`. `insertOptions` moves them behind the command's name.
const { options: leadingOptions, rest } = splitLeadingOptions(process.argv.slice(2));
const [firstWord = ""] = rest;
const isCommand = commandNames.includes(firstWord);

/** Loading only one command makes the start faster. The help, and the suggestion for a mistyped name, need all commands. */
function commandsToLoad(): readonly string[] {
  if (isCommand) return [firstWord];
  return firstWord === "--version" ? [] : commandNames;
}

async function main(): Promise<void> {
  requireNodeVersion();
  refuseWithHint(rest);
  const program = createProgram(commandsToLoad());
  await program.parseAsync(insertOptions(program, rest, leadingOptions), { from: "user" });
}

// A command whose exit code 1 has another meaning, such as `drift`, exports its exit code for errors as `failed`.
main().catch((error: unknown) =>
  fail(error as Error, isCommand ? loadCommand(firstWord).failed : 1),
);
