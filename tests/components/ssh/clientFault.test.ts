// jest is used as a global, because only then its mocks are moved above the imports.
import { spawnSync } from "node:child_process";

import { sshClientFault } from "../../../components/ssh/clientFault";

jest.mock("node:child_process", () => ({ spawnSync: jest.fn() }));
const actual = jest.requireActual<typeof import("node:child_process")>("child_process");

/** The fault if this program runs in place of `ssh`, with these arguments before its own. */
function faultWith(program: string, ...first: string[]) {
  jest
    .mocked(spawnSync)
    .mockImplementation((_, args = [], options) =>
      actual.spawnSync(program, [...first, ...args], options),
    );
  return sshClientFault();
}

it("finds no fault in a working ssh", () => {
  expect(faultWith("ssh")).toBeUndefined();
});

it("names a missing ssh", () => {
  expect(faultWith("/nowhere/ssh")).toEqual({
    problem: "this machine has no program `ssh`",
    fix: "install OpenSSH's client",
  });
});

it("names a uid without a user", () => {
  const asOpenSsh = String.raw`printf 'No user exists for uid 1234\r\n' >&2; exit 255`;
  expect(faultWith("sh", "-c", asOpenSsh)).toEqual({
    problem: expect.stringContaining("the uid 1234 has no user name"),
    fix: expect.stringContaining("/etc/passwd"),
  });
});

it("quotes an ssh that refuses an option", () => {
  expect(faultWith("ssh", "-o", "Unknown=yes")?.problem).toMatch(/Bad configuration option/);
});
