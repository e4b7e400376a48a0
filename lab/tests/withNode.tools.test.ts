import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { findPrograms } from "../searchPath";

const script = path.join(__dirname, "../with-node.sh");
let home: string;

beforeEach(() => {
  home = mkdtempSync(path.join(tmpdir(), "with-node-"));
  mkdirSync(path.join(home, "bin"));
  // The search path has no other programs, so that this machine's node and micromamba are not found.
  for (const name of ["bash", "chmod", "flock", "ln", "mkdir", "realpath", "rm", "sleep"]) {
    symlinkSync(findPrograms(name)[0] ?? name, path.join(home, "bin", name));
  }
});
afterEach(() => rmSync(home, { recursive: true }));

function stub(name: string, text: string): void {
  writeFileSync(path.join(home, "bin", name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}

const micromamba = `echo "$@" >>"$HOME/calls"
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin"
printf '#!/bin/sh\\necho v26.1.0\\n' >"$2/bin/node"
printf '#!/bin/sh\\n' >"$2/bin/openssl"
chmod +x "$2/bin/node" "$2/bin/openssl"`;

const environment = () => ({ HOME: home, PATH: path.join(home, "bin") });
const run = (text: string, env = {}) =>
  spawnSync(script, ["bash", "-c", text], { env: { ...environment(), ...env }, encoding: "utf8" });
const downloads = () => readFileSync(path.join(home, "calls"), "utf8").trimEnd().split("\n");

test("downloads nothing if the machine has the version that package.json asks for", () => {
  const text = readFileSync(path.join(__dirname, "../../package.json"), "utf8");
  const version = `v${/"node": ">=(\d+)"/.exec(text)?.[1]}.0.0`;
  stub("node", `echo ${version}`);
  stub("micromamba", micromamba);
  expect(run("node --version")).toMatchObject({ status: 0, stdout: `${version}\n`, stderr: "" });
  expect(existsSync(path.join(home, ".cache"))).toBe(false);
});

test("replaces an older Node.js for the command's children, with one download, and no other program", () => {
  stub("node", "echo v24.11.0");
  stub("micromamba", micromamba);
  expect(run("node --version").stdout).toBe("v26.1.0\n");
  expect(run("command -v node openssl")).toMatchObject({
    stdout: `${home}/.cache/kubeadm-ha/nodejs-26/bin/node\n`,
    stderr: "",
  });
  expect(downloads()).toEqual([expect.stringContaining("--channel conda-forge nodejs=26")]);
});

test.each([
  ["KUBEADM_HA_CACHE", "own/nodejs-26"],
  ["XDG_CACHE_HOME", "own/kubeadm-ha/nodejs-26"],
])("uses the cache that %s names", (variable, folder) => {
  stub("micromamba", micromamba);
  const { stdout } = run("command -v node", { [variable]: path.join(home, "own") });
  expect(stdout).toBe(`${home}/${folder}/bin/node\n`);
});

test("says what to install if it cannot download, and does not run the command", () => {
  stub("node", "echo v24.11.0");
  const { status, stdout, stderr } = run("echo ran");
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  expect(stderr).toMatch(/needs Node.js 26 or later.*v24.11.0.*install micromamba/);
});

test("does not use what a failed download has left", () => {
  stub("micromamba", `${micromamba}\nexit 1`);
  const { status, stdout, stderr } = run("echo ran");
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  expect(stderr).toContain("could not download");
  stub("micromamba", micromamba);
  expect(run("node --version").stdout).toBe("v26.1.0\n");
  expect(downloads()).toHaveLength(2);
});

test("the command gets the signals, and its exit status is the result", async () => {
  stub("micromamba", micromamba);
  const text = "trap 'exit 7' TERM; echo ready; for _ in {1..200}; do sleep 0.05; done";
  const child = spawn(script, ["bash", "-c", text], { env: environment() });
  await once(child.stdout, "data");
  child.kill("SIGTERM");
  expect(await once(child, "exit")).toEqual([7, null]);
});
