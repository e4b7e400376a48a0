import { PassThrough } from "node:stream";

/**
 * Replaces this process's standard input and standard error until `jest.restoreAllMocks`. Otherwise a command would ask whoever runs the tests.
 *
 * @param typed what the user types in a terminal. Default: there is no terminal.
 * @returns a function that gives what has been written to standard error.
 */
export function fakeTerminal(typed?: string): () => string {
  const input = Object.assign(new PassThrough().end(typed), { isTTY: typed !== undefined });
  let written = "";
  jest.spyOn(process, "stdin", "get").mockReturnValue(input as any);
  jest.spyOn(process.stderr, "write").mockImplementation((text) => !!(written += text));
  return () => written;
}
