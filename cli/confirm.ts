import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

import { Failure } from "./failure";

/** Where the user reads and types. */
export interface Terminal {
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly output: Writable;
}

/** Asks a question. Any other answer than yes, and the end of the input, mean no. */
export async function isConfirmed(question: string, { input, output }: Terminal): Promise<boolean> {
  output.write(`${question} [y/N] `);
  const lines = createInterface({ input, terminal: false });
  const answer = await new Promise<string>((resolve) => {
    lines.once("line", resolve).once("close", () => resolve(""));
  });
  lines.close();
  return /^y(es)?$/i.test(answer.trim());
}

/** Asks on this terminal before anything is changed. @throws Failure unless the answer is yes. */
export async function requireConfirmation(question: string): Promise<void> {
  const { stdin: input, stderr: output } = process;
  if (!input.isTTY)
    throw new Failure("there is no terminal to ask on; nothing was changed\n  fix: add --yes");
  if (!(await isConfirmed(question, { input, output })))
    throw new Failure("not confirmed; nothing was changed");
}
