// The functions with which commands print. The text may quote the cluster, a host or a hook, so control characters are filtered out.
import { printable } from "../../../components/text/printable";

/** Filters out control characters. Programs that expect a terminal end their lines with CR LF, which becomes a plain line break first. */
function sanitized(text: string): string {
  return printable(text.replaceAll("\r\n", "\n"));
}

/** Prints a text that has its own line breaks. */
export function write(text: string): void {
  process.stdout.write(sanitized(text));
}

/** Prints lines. */
export function print(...lines: readonly string[]): void {
  write(`${lines.join("\n")}\n`);
}

/** Prints a paragraph of what a command has found or done: lines, and an empty line after them. */
export function say(...lines: readonly string[]): void {
  print(lines.join("\n"), "");
}

/** Prints a line on standard error, so that standard output stays what programs read. */
export function note(line: string): void {
  process.stderr.write(sanitized(`${line}\n`));
}

/** Prints a warning on standard error. */
export function warn(text: string): void {
  note(`warning: ${text}`);
}
