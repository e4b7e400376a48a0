/**
 * Splits what a step has printed with `section` (components/scripts/inspection/sections.sh) into files. Empty ones are left out, and so
 * are those whose name could lead out of the archive's folder.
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
