type Rows = readonly (readonly string[])[];

/** Formats rows as a text with aligned columns, for the terminal. */
export function table(rows: Rows): string {
  return aligned(rows, "")
    .map((line) => `${line}\n`)
    .join("");
}

/** Formats rows as indented lines with aligned columns. */
export function indentedTable(rows: Rows): string[] {
  return aligned(rows, "  ");
}

function aligned(rows: Rows, indent: string): string[] {
  const widths = rows[0]?.map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0))) ?? [];
  return rows.map((row) =>
    (indent + row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join("  ")).trimEnd(),
  );
}
