/** Prints a paragraph of what a command has found or done. */
export function say(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n\n`);
}

/** Prints lines without an empty one after them. */
export function printLines(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}

/** Indented lines whose columns are aligned. */
export function table(rows: readonly (readonly string[])[]): string[] {
  const width = (column: number): number =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const widths = rows[0]?.map((_, column) => width(column)) ?? [];
  return rows.map((row) =>
    `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join("  ")}`.trimEnd(),
  );
}
