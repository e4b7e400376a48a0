import { Failure } from "../../lab/failure";
import { checkout } from "../../lab/lab";
import { attempt } from "../../lab/process";

/** A clean clone does not know which commits were pushed together. Those of this many hours before the last one count as the change. */
const recentHours = 6;

/** The commits whose changes CI tests. */
export interface Range {
  /** Default: where the branch has left origin's main, or else the last commit before the recent ones. */
  readonly since?: string | undefined;
  /** Default: the working tree. */
  readonly until?: string | undefined;
}

/** What CI's choice of scenarios depends on. */
export interface Change {
  readonly files: readonly string[];
  /** A number that differs from commit to commit, and decides whose turn it is. */
  readonly turn: number;
  /** For the output: what was compared. */
  readonly about: string;
}

/** The output of git, or undefined if git fails or prints nothing. */
export async function git(args: readonly string[], cwd = checkout): Promise<string | undefined> {
  const { code, stdout } = await attempt("git", args, { cwd });
  return code === 0 && stdout.trim() !== "" ? stdout.trim() : undefined;
}

/**
 * The change of a range of commits. It has no files if the clone has no earlier commit to compare with.
 *
 * @throws Failure for a commit that the clone does not have.
 */
export async function changeOf({ since, until }: Range, cwd = checkout): Promise<Change> {
  const ask = (...args: string[]): Promise<string | undefined> => git(args, cwd);
  const commit = async (name: string): Promise<string> => {
    const hash = await ask("rev-parse", "--verify", "--end-of-options", `${name}^{commit}`);
    if (hash !== undefined) return hash;
    throw new Failure(`this clone has no commit ${name}\n  fix: name one that \`git log\` shows`);
  };
  const head = await commit(until ?? "HEAD");
  const baseOf = async (): Promise<readonly [string | undefined, string]> => {
    if (since !== undefined) return [await commit(since), "--since"];
    const fork = await ask("merge-base", head, "origin/main");
    if (fork !== undefined && fork !== head) return [fork, "the merge base with origin/main"];
    const date = Number(await ask("log", "-1", "--format=%ct", head)) - recentHours * 3600;
    const earlier = await ask("rev-list", "-1", "--first-parent", `--min-age=${date}`, head);
    return [earlier, `the commits of the last ${recentHours} hours`];
  };
  // A shallow clone does not know the number of commits.
  const turn =
    (await ask("rev-parse", "--is-shallow-repository")) === "true"
      ? Number.parseInt(head.slice(0, 8), 16)
      : Number(await ask("rev-list", "--count", head));
  const [base, why] = await baseOf();
  if (base === undefined)
    return { files: [], turn, about: "this clone has no earlier commit to compare with" };
  const ends = until === undefined ? [base] : [base, head];
  const files = (await ask("diff", "--name-only", "--no-renames", ...ends))?.split("\n") ?? [];
  return {
    files,
    turn,
    about: `changed files since ${base.slice(0, 8)} (${why}): ${files.length}`,
  };
}
