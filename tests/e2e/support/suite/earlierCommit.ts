import { mkdirSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../../lab/lab";
import { attempt, run } from "../../../../lab/process";

/** Writes the files of a commit into a folder. @throws if the checkout does not have it. */
export async function unpackCommit(commit: string, folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const archive = path.join(folder, "commit.tar");
  const git = await attempt("git", ["archive", "--output", archive, commit], { cwd: checkout });
  if (git.code !== 0) {
    throw new Error(
      `this scenario needs the commit ${commit}, which this checkout does not have: ${git.tail}\n` +
        "  fix: run it in a full clone, or run `git fetch --unshallow`",
    );
  }
  await run("tar", ["-xf", archive, "-C", folder]);
}
