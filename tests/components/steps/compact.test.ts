import { execFileSync } from "node:child_process";

import { compact, withoutComments } from "../../../components/programs/compact";
import { preflightText } from "../../../components/programs/preflightText";
import { scriptText } from "../../support/stepContracts";

/** The program as bash has understood it. The indentation in awk's programs does not matter. */
function parsed(program: string) {
  const input = `whole() {\n${program}}\ndeclare -f whole\n`;
  return execFileSync("bash", { input, encoding: "utf8" }).replace(/\bawk [^']*'[^']*'/g, (call) =>
    call.replace(/\s+/g, " "),
  );
}

it.each([
  ["preflight", preflightText(scriptText, { ADOPT: "d1" })],
  ...["begin-teardown", "claim", "run-upload"].map((name) => [name, scriptText(name)]),
])("the compact program of %s means the same", (_, program) => {
  expect(compact(program).length).toBeLessThan(program.length);
  expect(parsed(compact(program))).toBe(parsed(program));
});

it("without comments, lines keep their numbers, and files their mark", () => {
  const program = "# Why.\ncat <<END\n# Written by kubeadm-ha\nEND\n";
  expect(withoutComments(program)).toBe("\ncat <<END\n# Written by kubeadm-ha\nEND\n");
});
