import { existsSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { attempt, capture, day } from "../../lab/process";
import { goVet } from "./go";
import type { Layer } from "./layers";
import type { Outcome } from "./recap";

const bin = (name: string): string => path.join(checkout, "node_modules", ".bin", name);
const scripts = (): Promise<string[]> => files("*.sh", ".ci/run", ":!tests/golden");

/** The checks whose programs are npm packages. */
const npmChecks = ["format", "lint", "types"];

/** Formatters, linters and the type checker. Each counts as one test. Most use only one core, so they run side by side. */
export const staticChecks: readonly Layer[] = Object.entries({
  format: () => program(bin("prettier"), ["--check", "."]),
  lint: () => program(bin("eslint"), ["--max-warnings", "0", "."]),
  types: () => program(bin("tsc"), ["--noEmit", "-p", "tsconfig.check.json"]),
  shellcheck: async () => program("shellcheck", ["-x", "-P", checkout, ...(await scripts())]),
  shfmt: async () => program("shfmt", ["-i", "2", "-ci", "-d", ...(await scripts())]),
  gofmt,
  govet: goVet,
}).map(([name, run]) => ({ name, concurrent: true, needsOnlyNode: npmChecks.includes(name), run }));

/** Runs a program whose exit status is the result. */
async function program(command: string, args: readonly string[]): Promise<Outcome> {
  const { code, stdout, stderr } = await attempt(command, args, { cwd: checkout, timeout: day });
  return { passed: code === 0 ? 1 : 0, failed: code === 0 ? 0 : 1, output: stdout + stderr };
}

/** The exit status of gofmt does not tell in every version whether it has found differences, but its output does. */
async function gofmt(): Promise<Outcome> {
  const outcome = await program("gofmt", ["-d", ...(await files("*.go"))]);
  return outcome.output === "" ? outcome : { ...outcome, passed: 0, failed: 1 };
}

/** The files of the checkout that match patterns of git, including those that are not committed yet. */
async function files(...patterns: string[]): Promise<string[]> {
  const args = ["ls-files", "--cached", "--others", "--exclude-standard", "--", ...patterns];
  const listed = await capture("git", args, { cwd: checkout });
  return listed.split("\n").filter((file) => existsSync(path.join(checkout, file)));
}
