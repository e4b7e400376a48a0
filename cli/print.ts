/** Prints lines. */
export function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}

/** Prints a paragraph of what a command has found or done: lines, and an empty line after them. */
export function say(...lines: readonly string[]): void {
  print(lines.join("\n"), "");
}

/** Prints a line on standard error, so that standard output stays what programs read. */
export function note(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** Prints a warning on standard error. */
export function warn(text: string): void {
  note(`warning: ${text}`);
}
