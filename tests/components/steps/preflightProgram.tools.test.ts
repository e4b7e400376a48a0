import { spawnSync } from "node:child_process";

import { preflightProgram } from "../../../components/programs/bundle";

it("a preflight brings its whole program, which shellcheck accepts", () => {
  const program = preflightProgram({ ADOPT: "d1", LOWEST_CONTAINERD: "2.0" });
  expect(program).toMatch(/\nrun_step preflight\n$/);
  // Parameters are set in front of the program, and the comments that allow quoted dollar signs and unquoted lists are gone.
  const check = spawnSync(
    "shellcheck",
    ["--shell=bash", "--exclude=SC1091,SC2016,SC2034,SC2086,SC2153,SC2154", "--format=gcc", "-"],
    {
      input: program,
      encoding: "utf8",
    },
  );
  expect([check.error, check.stdout]).toEqual([undefined, ""]);
});
