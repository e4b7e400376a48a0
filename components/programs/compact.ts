// Pulumi's state has two copies of each program that goes on standard input, for each host.

/**
 * A program whose comment lines are left empty, so that line numbers in messages stay true. The mark of our files is no comment, but
 * part of a text that a script writes.
 */
export function withoutComments(program: string): string {
  return program.replace(/^ *# (?!Written by kubeadm-ha).*$/gm, "");
}

/** A program without comment lines, empty lines and indentation. It must not have texts of several lines in which these matter. */
export function compact(program: string): string {
  return withoutComments(program).replace(/^\s+/gm, "");
}

/**
 * Returns a script without the generated lines that say where its functions come from, such as `# Uses lib/lib.sh (die, note).` Their
 * paths only exist in the repository. The lines are left empty, so that line numbers stay true.
 */
export function withoutUsesLines(script: string): string {
  return script.replace(/^# Uses [\w/-]+\.sh \(.*$/gm, "");
}
