import { mkdirSync, symlinkSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../../lab/lab";
import { attempt, run } from "../../../../lab/process";
import { outsideOfCheckout } from "../../../support/package";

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

/** The same for a commit that is to run in the lab. It gets the packages of its own lock file, as its users have them. */
export async function unpackForLab(commit: string, folder: string): Promise<void> {
  await unpackCommit(commit, folder);
  await run("npm", ["install", "--no-save"], { cwd: folder, env: outsideOfCheckout() });
  symlinkSync(path.join(checkout, ".lab"), path.join(folder, ".lab"));
}

/** Gives a copy of the sources this checkout's packages, and the lab's state and keys, through links. */
export function linkToLab(folder: string): void {
  for (const name of ["node_modules", ".lab"]) {
    symlinkSync(path.join(checkout, name), path.join(folder, name));
  }
}
