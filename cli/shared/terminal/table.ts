type Rows = readonly (readonly string[])[];

/** Rows as a text with aligned columns. */
export function table(rows: Rows): string {
  return aligned(rows, "")
    .map((line) => `${line}\n`)
    .join("");
}

/** Rows as indented lines with aligned columns. */
export function indentedTable(rows: Rows): string[] {
  return aligned(rows, "  ");
}

function aligned(rows: Rows, indent: string): string[] {
  const widths = rows[0]?.map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0))) ?? [];
  return rows.map((row) =>
    (indent + row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join("  ")).trimEnd(),
  );
}
