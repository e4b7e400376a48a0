// Makes shell programs smaller. For each host, Pulumi's state has two copies of every program that goes on standard input.

/**
 * Returns a program whose comment lines are left empty, so that line numbers in messages stay true. A line `# Written by kubeadm-ha` stays,
 * because it is part of a file that the script writes.
 */
export function withoutComments(program: string): string {
  return program.replace(/^ *# (?!Written by kubeadm-ha).*$/gm, "");
}

/** Returns a program without comments, empty lines and indentation. The program must have no string or heredoc in which these matter. */
export function compact(program: string): string {
  return withoutComments(program).replace(/^\s+/gm, "");
}

/**
 * Returns a script without the generated lines that say where its functions come from, such as `# Uses lib/lib.sh (die, note).` Their
 * paths only exist in the repository. The lines are left empty, so that line numbers stay true.
 */
export function withoutUsesLines(script: string): string {
  return script.replace(/^# (Uses [\w/-]+\.(sh|jq) \(.*|Reads the parameters [\w, ]+\.)$/gm, "");
}
