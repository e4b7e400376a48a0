import { note } from "./print";

/** How often work that goes on is reported, in milliseconds. */
const interval = 15_000;

/**
 * Says on standard error what is going on while some work takes long, so standard output stays what programs read. Work that ends
 * within a second is not mentioned.
 *
 * @param what such as "cp1: creating a snapshot".
 */
export async function withProgress<T>(what: string, work: Promise<T>): Promise<T> {
  const begin = performance.now();
  const seconds = (): number => Math.round((performance.now() - begin) / 1000);
  const first = setTimeout(() => note(`${what} …`), 1000);
  const later = setInterval(() => note(`${what} … (${seconds()} s)`), interval);
  try {
    return await work;
  } finally {
    clearTimeout(first);
    clearInterval(later);
  }
}
