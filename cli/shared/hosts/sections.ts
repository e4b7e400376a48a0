/**
 * Splits a step's output into the files that the step has printed with `section` (components/scripts/inspection/sections.sh). Each file
 * is the character U+001E, a line with the file's name, and its text. Empty files are left out, and so are names such as `../x`, which
 * could lead out of the directory of the archive that the caller writes.
 */
export function sectionsIn(printed: string): ReadonlyMap<string, string> {
  const [, ...sections] = printed.split("\u001e");
  return new Map(
    sections.flatMap((section) => {
      const [, name, text = ""] = /^((?:\w[\w.@+-]*\/)*\w[\w.@+-]*)\n([^]+)$/.exec(section) ?? [];
      return name === undefined ? [] : [[name, text] as const];
    }),
  );
}
