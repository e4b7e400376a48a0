import * as pulumi from "@pulumi/pulumi";

import { failureText } from "../../config/common/failure";

/** A failure inside Pulumi's program, which shows only a RunError without a stack trace. */
export function runError(problem: string, fix: string): pulumi.RunError {
  return new pulumi.RunError(failureText(problem, fix));
}

/**
 * Throws an error again. Pulumi then shows a RunError at once, and in exactly its own words:
 *
 * - Pulumi inspects the error that ends a program, which can take a minute for frames in packages: see `shortenStackTraces`.
 * - SDK 3.280 puts `error serializing property "…"` before the message, once for each input or output that waits for the failed value.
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
