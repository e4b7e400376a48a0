import { execFileSync } from "node:child_process";

import * as fc from "fast-check";

import { assignments, shellQuote } from "../../../components/text/assignments";
import { testGoldens } from "../../support/golden";

testGoldens("shell", {
  "assignments.sh": () =>
    assignments({
      NAME: "cp1",
      EMPTY: "",
      QUOTED: 'it\'s $HOME, "so" `there` \\',
      LINES: "first: 1\n  second: |\n    #!text\n",
    }),
});

const text = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.string({ unit: fc.constantFrom("'", '"', "\\", "$", "`", "!", "\n", " ", "a", "\r", "\t") }),
);
const word = text.map((value) => value.replaceAll("\0", ""));

/** Runs a program from standard input, as the Command plugin does. */
function bash(program: string): Buffer {
  return execFileSync("bash", ["-s"], { input: program, env: { PATH: process.env["PATH"] ?? "" } });
}

describe("quoting", () => {
  it("passes every text to bash unchanged", async () => {
    // Many words for each process, because starting one is slow.
    await fc.assert(
      fc.property(fc.array(word, { minLength: 40, maxLength: 40 }), (words) => {
        const output = bash(`printf '%s\\0' ${words.map(shellQuote).join(" ")}`);
        expect(output.toString("utf8").split("\0").slice(0, -1)).toEqual(words.map(asUtf8));
      }),
      { numRuns: 25 },
    );
  });

  it("passes all parameters to bash unchanged, as variables", async () => {
    const names = ["HOST_NAME", "KUBEADM_CONFIG", "EMPTY", "LAST"];
    await fc.assert(
      fc.property(fc.tuple(word, word, word, word), (values) => {
        const parameters = Object.fromEntries(names.map((name, i) => [name, values[i] ?? ""]));
        const print = names.map((name) => `printf '%s\\0' "$${name}"`).join("\n");
        const output = bash(`set -euo pipefail\n${assignments(parameters)}${print}\n`);
        expect(output.toString("utf8").split("\0").slice(0, -1)).toEqual(values.map(asUtf8));
      }),
      { numRuns: 40 },
    );
  });

  it("refuses a NUL character", () => {
    expect(() => shellQuote("a\0b")).toThrow("NUL");
  });
});

/** UTF-8 has a replacement character for half of a surrogate pair. */
function asUtf8(value: string): string {
  return Buffer.from(value, "utf8").toString("utf8");
}
