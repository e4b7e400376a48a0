import type * as childProcess from "node:child_process";

import { attachSsh } from "../../../cli/shared/hosts/sshClient";

// printf stands in for ssh.
jest.mock("node:child_process", () => {
  const actual = jest.requireActual<typeof childProcess>("node:child_process");
  const spawn = (_: string, args: string[], options: object) =>
    actual.spawn("printf", args, options);
  return { ...actual, spawn };
});

it("a host's log cannot command the terminal", async () => {
  const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  const status = await attachSsh([String.raw`größer\033[2J\tb\n`], "");
  const printed = write.mock.calls.map(([text]) => String(text)).join("");
  write.mockRestore();
  expect({ status, printed }).toEqual({ status: 0, printed: "größer\\x1b[2J\tb\n" });
});
