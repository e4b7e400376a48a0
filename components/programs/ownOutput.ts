// Separates a step's output from what the login shell has printed before it, for example from a .bashrc. A step begins its output with a
// line of blanks and tabs (components/scripts/launch/run.sh). The line is invisible, because Pulumi shows all output of a step that fails.

/** Matches that line, or the words that earlier releases print instead. Pulumi removes the line break if nothing follows. */
const beginningPattern = /(?: \t \t\t \t|kubeadm-ha:begin)(?:\n|$)/;

const beginningLine = " \t \t\t \t\n";

/** A line of bash that prints the same line, for a step that is not started by run.sh. */
export const markBeginning = "printf ' \\t \\t\\t \\t\\n'\n";

/** Yields the output of a step that prints bytes instead of text, without what the login shell has printed before. */
export async function* ownBytes(printed: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let hasBegun = false;
  let searched: Buffer = Buffer.alloc(0);
  for await (const chunk of printed) {
    if (hasBegun) {
      yield chunk;
      continue;
    }
    // The end of the previous chunk is kept, because the line may be split between two chunks.
    searched = Buffer.concat([searched.subarray(-beginningLine.length), chunk]);
    const lineStart = searched.indexOf(beginningLine);
    if (lineStart < 0) continue;
    hasBegun = true;
    yield searched.subarray(lineStart + beginningLine.length);
  }
}

/** Returns whether a step's standard output shows that the step has begun. If not, the login or sudo has failed. */
export function isBegun(printed: string): boolean {
  return beginningPattern.test(printed);
}

/**
 * Returns what a step has printed, without what the login shell has printed before.
 *
 * @param printed the standard output, which is `undefined` for a Command that has never run.
 */
export function ownOutput(printed = ""): string {
  return printed.split(beginningPattern).at(-1) ?? "";
}
