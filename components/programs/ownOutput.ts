/**
 * The first line that `components/scripts/launch/run.sh` prints. It is blank, because Pulumi shows all output of a step that fails.
 * States and hosts of earlier releases have the words instead. Pulumi removes the line break if nothing follows.
 */
const beginning = /(?: \t \t\t \t|kubeadm-ha:begin)(?:\n|$)/;

const beginningLine = " \t \t\t \t\n";

/** A line of bash that prints the same beginning, for a step that brings its program. */
export const markBeginning = "printf ' \\t \\t\\t \\t\\n'\n";

/** The output of a step that prints bytes instead of text, without what the login shell has printed before. */
export async function* ownBytes(printed: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let head: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of printed) {
    if (head === undefined) {
      yield chunk;
      continue;
    }
    head = Buffer.concat([head.subarray(-beginningLine.length), chunk]);
    const at: number = head.indexOf(beginningLine);
    if (at < 0) continue;
    yield head.subarray(at + beginningLine.length);
    head = undefined;
  }
}

/** Whether a step has begun, by its standard output. If not, the login or sudo has failed. */
export function isBegun(printed: string): boolean {
  return beginning.test(printed);
}

/**
 * What a step has printed, without the lines that the login user's .bashrc may have printed before.
 *
 * @param printed standard output; `undefined` of a Command that has never run.
 */
export function ownOutput(printed = ""): string {
  return printed.split(beginning).at(-1) ?? "";
}
