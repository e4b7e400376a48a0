import { note } from "./print";

/** The milliseconds between two reports. */
const interval = 15_000;

/**
 * Awaits `work`, and meanwhile reports on standard error that it is still running, so standard output stays what programs read. Work that
 * ends within a second is not mentioned.
 *
 * @param what such as "cp1: creating a snapshot", or a function that says how far the work is.
 */
export async function withProgress<T>(what: string | (() => string), work: Promise<T>): Promise<T> {
  const text = (): string => (typeof what === "string" ? what : what());
  const begin = performance.now();
  const seconds = (): number => Math.round((performance.now() - begin) / 1000);
  const first = setTimeout(() => note(`${text()} …`), 1000);
  const later = setInterval(() => note(`${text()} … (${seconds()} s)`), interval);
  try {
    return await work;
  } finally {
    clearTimeout(first);
    clearInterval(later);
  }
}
