import { parseArgs, type ParseArgsConfig } from "node:util";

import { Failure } from "./failure";

/** The options that all commands have. */
export const commonOptions = {
  stack: { type: "string", short: "s" },
  "config-file": { type: "string" },
  help: { type: "boolean", short: "h" },
} as const;

/** Reads this process's command line. @throws Failure with the usage if it is wrong. */
export function parseCommandLine<T extends ParseArgsConfig>(
  config: T,
  usage: string,
): ReturnType<typeof parseArgs<T>> {
  try {
    return parseArgs(config);
  } catch (error) {
    throw new Failure(`${(error as Error).message}\n${usage.trimEnd()}`);
  }
}

/**
 * Runs a command. A {@link Failure}, and a file that cannot be used, is a message on standard error.
 *
 * @param failed the exit status after an error.
 */
export function runCommand(main: () => Promise<void>, failed = 1): void {
  // With `| head`, for example, nobody reads all output. The command does its work all the same.
  process.stdout.on("error", () => undefined);
  main().catch((error: unknown) => {
    const { message, stack = message } = error as Error;
    const isUsers = error instanceof Failure || "syscall" in (error as Error);
    process.stderr.write(`error: ${isUsers ? message : stack}\n`);
    process.exitCode = failed;
  });
}
