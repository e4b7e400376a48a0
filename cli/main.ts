#!/usr/bin/env node
// The start of `kubeadm-ha`. Its commands are listed in program.ts.
import { CommanderError } from "commander";

import { Failure } from "../config/common/failure";
import { refuseWithHint } from "./hints";
import { insertOptions, splitLeadingOptions } from "./leadingOptions";
import { commandNames, createProgram, loadCommand } from "./program";
import { note } from "./shared/terminal/print";

/** Ends with an error. A {@link Failure}, and a file that cannot be used, is a message without a stack trace. */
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

// With `| head`, for example, nobody reads all output. The command does its work all the same.
process.stdout.on("error", () => undefined);

const { options, rest } = splitLeadingOptions(process.argv.slice(2));
const [firstWord = ""] = rest;
const isCommand = commandNames.includes(firstWord);
// The help, and the suggestion for a mistyped name, need all commands.
const commandsToLoad = isCommand ? [firstWord] : firstWord === "--version" ? [] : commandNames;

async function main(): Promise<void> {
  refuseWithHint(rest);
  const program = createProgram(commandsToLoad);
  await program.parseAsync(insertOptions(program, rest, options), { from: "user" });
}

main().catch((error: unknown) =>
  fail(error as Error, isCommand ? loadCommand(firstWord).failed : 1),
);
