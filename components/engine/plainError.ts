// Errors that end a run, and that the user should see as a plain message with a fix.
import * as pulumi from "@pulumi/pulumi";

import { failureText } from "../../config/common/failure";

/** Returns an error with a problem and its fix. It is a RunError, because Pulumi prints a stack trace for every other error. */
export function runError(problem: string, fix: string): pulumi.RunError {
  return new pulumi.RunError(failureText(problem, fix));
}

/**
 * Throws an error again, and makes Pulumi show a RunError at once and unchanged. Two things would prevent that:
 *
 * - Pulumi inspects the stack of the error that ends a program, which can take a minute (see stackTraces.ts). So the stack is removed.
 * - SDK 3.280 puts `error serializing property "…"` before the message, once for each input or output that waits for the failed value.
 *   So the message is frozen.
 */
export function throwPlainly(error: unknown): never {
  if (pulumi.RunError.isInstance(error)) {
    const { message } = error;
    error.stack = message;
    // The SDK's assignment would throw if the property were only read-only.
    Object.defineProperty(error, "message", { get: () => message, set: () => undefined });
  }
  throw error;
}
