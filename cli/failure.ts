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
