/**
 * A failure whose message tells the user what is wrong, where, and how to fix it. The entry point prints only the message, without a
 * stack trace.
 */
export class Failure extends Error {
  override readonly name = "Failure";
}

/** Ends a program with an error. Anything but a {@link Failure} is a defect, and is shown with its stack trace. */
export function endWithError(error: unknown): void {
  const { message, stack = message } = error instanceof Error ? error : new Error(String(error));
  process.stderr.write(`error: ${error instanceof Failure ? message : stack}\n`);
  process.exitCode = 1;
}
