import { createHash } from "node:crypto";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { homedir, tmpdir } from "node:os";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { capture, run, type RunOptions } from "../../lab/process";

/** The files of the checkout that a commit would have, including those that are not committed yet. */
async function sourceFiles(...patterns: string[]): Promise<string[]> {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ...patterns];
  const listed = await capture("git", args, { cwd: checkout });
  return listed.split("\0").filter((file) => file !== "" && existsSync(path.join(checkout, file)));
}

/** Copies them into a folder, which is then like a fresh clone. */
export async function copySources(folder: string): Promise<void> {
  for (const file of await sourceFiles()) {
    cpSync(path.join(checkout, file), path.join(folder, file), {
      recursive: true,
      verbatimSymlinks: true,
    });
  }
}

/**
 * The environment of a user's shell: without what `npm run` has added for this checkout. npm keeps this machine's settings and
 * cache, also under another $HOME.
 */
export function outsideOfCheckout(): NonNullable<RunOptions["env"]> {
  const added =
    /^(npm_(package_|lifecycle_|command$|config_(local_prefix|loglevel)$)|INIT_CWD$|NODE_PATH$)/;
  const names = Object.keys(process.env).filter((name) => added.test(name));
  const folders = (process.env["PATH"] ?? "").split(path.delimiter);
  return {
    ...Object.fromEntries(names.map((name) => [name, undefined])),
    PATH: folders.filter((folder) => !folder.endsWith("node_modules/.bin")).join(path.delimiter),
    npm_config_userconfig: process.env["npm_config_userconfig"] ?? path.join(homedir(), ".npmrc"),
    npm_config_cache: process.env["npm_config_cache"] ?? path.join(homedir(), ".npm"),
    npm_config_prefer_offline: "true",
  };
}

/**
 * The path of the tarball that `npm pack` makes of today's sources. It is kept until they change. npm packs a copy, so that tests
 * that run at the same time do not share a dist/.
 */
export async function packedPackage(): Promise<string> {
  const digest = createHash("sha256");
  for (const file of await sourceFiles(":!tests", ":!lab")) {
    digest.update(`${file}\0`).update(readFileSync(path.join(checkout, file)));
  }
  const kept = path.join(checkout, ".lab", "package");
  const tarball = path.join(kept, `${digest.digest("hex").slice(0, 16)}.tgz`);
  if (existsSync(tarball)) return tarball;

  const clone = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-pack-"));
  try {
    await copySources(clone);
    symlinkSync(path.join(checkout, "node_modules"), path.join(clone, "node_modules"));
    const { stdout } = await run("npm", ["pack", "--silent"], {
      cwd: clone,
      env: outsideOfCheckout(),
    });
    mkdirSync(kept, { recursive: true });
    for (const name of readdirSync(kept)) {
      if (!name.startsWith(path.basename(tarball))) rmSync(path.join(kept, name), { force: true });
    }
    const partial = `${tarball}.${process.pid}`;
    copyFileSync(path.join(clone, stdout.trim()), partial);
    renameSync(partial, tarball);
    return tarball;
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
}
