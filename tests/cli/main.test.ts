import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const root = join(__dirname, "..", "..");
const { scripts, version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

/** Runs a line of the shell as `npm run` does, without the time that npm needs to start. */
const run = (line: string) => spawnSync("sh", ["-c", line], { cwd: root, encoding: "utf8" });

it.each([
  ["backup", 1, ""],
  ["drill", 1, ""],
  ["maintenance", 1, ""],
  ["monitoring", 1, "--out folder"],
  ["status", 3, ""],
])("%s answers an unknown option with a hint and the status %d", (name, status, args) => {
  expect(run(`${scripts["kubeadm-ha"]} ${name} ${args} --nonsense`)).toMatchObject({
    status,
    stdout: "",
    stderr: expect.stringMatching(`^error: .*--nonsense.*\n  fix: see .kubeadm-ha ${name} --help`),
  });
});

it("a command gets its arguments without its own name", () => {
  expect(run(`${scripts["kubeadm-ha"]} status --help`)).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^Usage: kubeadm-ha status /),
    stderr: "",
  });
});

it("prints its version", () => {
  expect(run(`${scripts["kubeadm-ha"]} --version`)).toMatchObject({
    status: 0,
    stdout: `${version}\n`,
  });
});

it("suggests the command that was probably meant", () => {
  expect(run(`${scripts["kubeadm-ha"]} stauts`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("unknown command 'stauts'\n(Did you mean status?)"),
  });
});
