// uutils' `sync`, which Ubuntu 26.04 has, ignores its paths unless it gets -d or -f. It then flushes every file system, and hangs at a dead
// mount. -d also works for a directory. A new or renamed file needs its directory flushed, because -d may leave a file's metadata out.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { root } from "../../support/stackFiles";

const comment = /^\s*(?:#|\/\/|\/?\*)/;
const callWithoutMode = /(?<![\w.-]|\bin )sync(?![\w.-]| (?:-[df]|--data|--file-system) )/;

const flushesEverything = (line: string): boolean =>
  !comment.test(line) && callWithoutMode.test(line);

it.each([
  ["sync", true],
  ['  sync "$file"', true],
  ['sync -d "$new" && mv "$new" "$file" && sync "${file%/*}"', true],
  ["find . -exec /usr/bin/sync {} +", true],
  ["const flush = `run_logged sync -- ${path}`;", true],
  ['sync -d "$file" "$directory"', false],
  ['sync --file-system "$directory"', false],
  ["# A plain sync would wait.", false],
  ["rsync --fsync a b # until both are in sync", false],
])("the search judges %j as %s", (line, expected) => {
  expect(flushesEverything(line)).toBe(expected);
});

it("no script, source, example or page calls sync without -d or -f", () => {
  const shipped = [
    "cli",
    "components",
    "config",
    "library",
    "examples",
    "docs",
    "*.md",
    ":!*.json",
  ];
  const files = execFileSync("git", ["ls-files", "--", ...shipped], {
    cwd: root,
    encoding: "utf8",
  });
  const calls = files
    .trim()
    .split("\n")
    .flatMap((file) =>
      readFileSync(join(root, file), "utf8")
        .split("\n")
        .filter(flushesEverything)
        .map((line) => `${file}: ${line.trim()}`),
    );
  expect(calls).toEqual([]);
});
