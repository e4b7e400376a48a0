import { table } from "../output";

/** One line of a part's table. */
export interface Measurement {
  readonly what: string;
  readonly value: number;
  /** "s", "×", "KB" … */
  readonly unit: string;
  /** How it came about, such as the single runs. Only the terminal shows it. */
  readonly from?: string;
  /** The highest value that the project aims for. */
  readonly goal?: number;
}

/** The cells of a table, the heading first. */
export type Rows = readonly (readonly string[])[];

/** What a part of the benchmark has found. */
export interface PartResult {
  /** A table in front of the measurements, for values that depend on two things. */
  readonly grid?: Rows;
  readonly measurements: readonly Measurement[];
  /** Further text, for the terminal only. */
  readonly details?: string;
  /** What ran when on which host, as SVG. */
  readonly picture?: string;
}

/** "1.23 ×", "84.2 s", "1024 MB". */
export function amount({ value, unit }: Pick<Measurement, "value" | "unit">): string {
  const digits = unit === "×" ? 2 : Math.abs(value) >= 100 ? 0 : 1;
  return `${value.toFixed(digits)} ${unit}`;
}

/** "≤1.15, met" or "≤1.15, missed"; nothing where there is no goal. */
export function verdict({ value, goal }: Measurement): string {
  return goal === undefined ? "" : `≤${goal}, ${value <= goal ? "met" : "missed"}`;
}

const heading = ["what", "measured", "goal"];
const cells = (one: Measurement): string[] => [one.what, amount(one), verdict(one)];

/** A part's tables as plain text. */
export function plainTable({ grid, measurements }: PartResult): string {
  const rows = [
    [...heading, "from"],
    ...measurements.map((one) => [...cells(one), one.from ?? ""]),
  ];
  return [...(grid ? [grid] : []), rows].map(table).join("\n");
}

/** A part's tables in Markdown. */
export function markdownTable({ grid, measurements }: PartResult): string {
  return [...(grid ? [grid] : []), [heading, ...measurements.map(cells)]].map(markdown).join("\n");
}

/** The columns are padded as prettier would pad them. */
function markdown([head = [], ...body]: Rows): string {
  const widths = head.map((_, i) => Math.max(3, ...[head, ...body].map((r) => r[i]?.length ?? 0)));
  const line = (row: readonly string[]): string =>
    `| ${widths.map((width, i) => (row[i] ?? "").padEnd(width)).join(" | ")} |\n`;
  return [head, widths.map((width) => "-".repeat(width)), ...body].map(line).join("");
}
