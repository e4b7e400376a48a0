import { parseArgs, type ParseArgsConfig } from "node:util";

import { Failure } from "./failure";

/** The options that all commands have. */
export const commonOptions = {
  stack: { type: "string", short: "s" },
  "config-file": { type: "string" },
  help: { type: "boolean", short: "h" },
} as const;

/** Reads a command's arguments. @throws Failure with the usage if they are wrong. */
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
