/** One thing that is wrong with a stack file. */
export interface Problem {
  /** Where it is in the stack file, such as `controlPlanes[1].address`. */
  readonly path: string;
  /** Its line in the stack file, if that is known and the message does not name it. */
  readonly line?: number | undefined;
  /** What is wrong and how to fix it. */
  readonly message: string;
  /** The path is an unknown key of another program's file, or an unknown argument or feature gate. `allowUnknownKeys` can allow both. */
  readonly code?: "unknown-key" | "unknown-name";
}
