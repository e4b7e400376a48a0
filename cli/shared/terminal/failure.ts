/** What is wrong and how to fix it, for the user: shown without a stack trace. */
export class Failure extends Error {
  /** @param printed what a host had printed before a step failed there. */
  constructor(
    message: string,
    readonly printed = "",
  ) {
    super(message);
  }
}

/** No connection to a host, or one that broke during a step, which then continues on the host. */
export class Unreachable extends Failure {}

/** A host has not answered within the caller's time limit. */
export class TimedOut extends Unreachable {
  /** @param hasBegun whether the login had succeeded: then the host is slow, and not away. */
  constructor(
    message: string,
    readonly hasBegun: boolean,
  ) {
    super(message);
  }
}

/** For a `catch` that expects a failure. @throws every other error again. */
export function asFailure(error: unknown): Failure {
  if (error instanceof Failure) return error;
  throw error;
}

/** For a `catch` that can do without the result. @throws every error that is no failure again. */
export function ignoreFailure(error: unknown): undefined {
  asFailure(error);
}
