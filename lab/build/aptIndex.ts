import { copyFileSync, linkSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import { architecture } from "./architecture";
import type { BuildContext, Recipe } from "./recipe";
import { withGpg } from "./recipes/keys";

/** An apt repository without its indexes. */
export interface Repository {
  readonly root: string;
  /** The folder with the packages, below the root. It may be missing. */
  readonly packages: string;
  /** The folder of the suite, with `Release`, below the root. Default: the root, as in a flat repository. */
  readonly suite?: string;
  /** The folder of the list of packages, below the suite. Default: the suite. */
  readonly list?: string;
  /** What `Release` says beside the checksums. */
  readonly fields: Readonly<Record<string, string>>;
  /** When it was signed, as GnuPG's `--faked-system-time` takes it. Default: now. */
  readonly signedAt?: string;
}

/** Links a folder's files into another one: the cache need not hold them twice. */
export function link(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of readdirSync(from)) linkSync(path.join(from, name), path.join(to, name));
}

/** Writes the indexes of repositories, and signs them with a key of the lab. */
export async function indexRepositories(
  context: BuildContext,
  key: Recipe,
  repositories: readonly Repository[],
): Promise<void> {
  await withGpg(context, async (gpg) => {
    await gpg("--import", path.join(context.of(key), "private.asc"));
    for (const { root, packages, suite = ".", list = ".", fields, signedAt } of repositories) {
      const [suiteFolder, listFolder] = [path.join(root, suite), path.join(root, suite, list)];
      mkdirSync(path.join(root, packages), { recursive: true });
      mkdirSync(listFolder, { recursive: true });
      const ftparchive = (cwd: string, ...args: string[]): Promise<string> =>
        context.capture("apt-ftparchive", args, { cwd });
      const index = await ftparchive(root, "packages", packages);
      writeFileSync(path.join(listFolder, "Packages"), index === "" ? "" : `${index}\n`);
      await context.run("gzip", ["--keep", "-n", "Packages"], { cwd: listFolder });

      const settings = Object.entries({ ...fields, Architectures: architecture() }).flatMap(
        ([name, value]) => ["-o", `APT::FTPArchive::Release::${name}=${value}`],
      );
      const release = path.join(context.scratch, "Release");
      writeFileSync(release, `${await ftparchive(suiteFolder, ...settings, "release", ".")}\n`);
      const to = (name: string): string[] => ["--output", path.join(suiteFolder, name), release];
      const time = signedAt === undefined ? [] : ["--faked-system-time", signedAt];
      await gpg(...time, "--clearsign", ...to("InRelease"));
      await gpg(...time, "--armor", "--detach-sign", ...to("Release.gpg"));
      copyFileSync(release, path.join(suiteFolder, "Release"));
    }
  });
}
