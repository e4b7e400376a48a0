/** One thing that is wrong with a stack file. */
export interface Problem {
  /** The path of the wrong setting, such as `controlPlanes[1].address`. */
  readonly path: string;
  /** The setting's line in the stack file, if the line is known and the message does not name it. */
  readonly line?: number | undefined;
  /** What is wrong and how to fix it. */
  readonly message: string;
  /** Marks an unknown key of another program's file, or an unknown argument or feature gate. `allowUnknownKeys` can allow both. */
  readonly code?: "unknown-key" | "unknown-name";
}
