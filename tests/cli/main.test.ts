import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const root = join(__dirname, "..", "..");
const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

/** Runs a line of the shell as `npm run` does, without the time that npm needs to start. */
const run = (line: string) => spawnSync("sh", ["-c", line], { cwd: root, encoding: "utf8" });

it.each([
  ["backup", 1],
  ["drill", 1],
  ["maintenance", 1],
  ["monitoring", 1],
  ["status", 3],
])("npm run %s answers an unknown option with its usage and the status %d", (name, status) => {
  expect(run(`${scripts[name]} --nonsense`)).toMatchObject({
    status,
    stdout: "",
    stderr: expect.stringMatching(`^error: .*--nonsense.*\nusage: npm run ${name} `),
  });
});

it("a command gets its arguments without its own name", () => {
  expect(run(`${scripts.status} --help`)).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^usage: npm run status /),
    stderr: "",
  });
});

it("an unknown command gets the list of commands", () => {
  expect(run("node --require tsx/cjs cli/main.ts ../lab")).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^error: there is no command \.\.\/lab; there are backup, /),
  });
});
