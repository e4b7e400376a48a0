import { spawnSync } from "node:child_process";

import { packed } from "../../../components/programs/packed";

const run = (input: string): [number | null, string] => {
  const { status, stdout } = spawnSync("bash", ["-s"], { input, encoding: "utf8" });
  return [status, stdout];
};

it("runs the program with the parameters before it, and ends with its status", () => {
  expect(run(`NAME='w1'\n${packed('echo "ä $NAME"\nexit 7\n')}`)).toEqual([7, "ä w1\n"]);
});

it("runs nothing of a damaged program, and fails", () => {
  expect(run(packed("echo passed\n").replace(/.{8} \| gzip/, " | gzip"))).toEqual([3, ""]);
});

it("gives the same bytes on every machine and at every time", () => {
  expect(/<<<(\S+)/.exec(packed("true\n"))?.[1]).toBe("H4sIAAAAAAACAyspKk3lAgBCBSOhBQAAAA==");
});
