import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { version } from "../../package.json";
import { root } from "../support/stackFiles";

const read = (file: string) => readFileSync(join(root, file), "utf8");
const gitGrep = (...args: string[]) =>
  execFileSync("git", ["grep", ...args], { cwd: root, encoding: "utf8" })
    .trimEnd()
    .split("\n");

it("the lock file and the changelog's newest release have the package's version", () => {
  const lock = JSON.parse(read("package-lock.json"));
  expect([lock.version, lock.packages[""].version]).toEqual([version, version]);
  expect(/^## (\d.*)$/m.exec(read("CHANGELOG.md"))?.[1]).toBe(version);
});

it("the manual names the tarball that `npm pack` makes", () => {
  const named = gitGrep("-oE", "kubeadm-ha-[0-9.]+tgz", "--", "*.md", ":!CHANGELOG.md");
  expect(named.filter((line) => !line.endsWith(`:kubeadm-ha-${version}.tgz`))).toEqual([]);
});

it("only --version, a bundle and the support archive read the version, so a release changes no resource", () => {
  const reads = String.raw`packageVersion\b|npm_package_version|(from |require\()"[./]*package\.json"`;
  expect(gitGrep("-lE", reads, "--", "index.ts", "cli", "components", "config", "library")).toEqual(
    [
      "cli/commands/bundle/create.ts",
      "cli/commands/support/collect.ts",
      "cli/program.ts",
      "cli/shared/terminal/packageDirectory.ts",
    ],
  );
});
