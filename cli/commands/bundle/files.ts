// Writes, hashes, checks and deletes the files of a bundle. Its manifest lists the size and the digest of each file.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import path from "node:path";
import { pipeline } from "node:stream/promises";

import { Failure } from "../../../config/common/failure";
import { sha256Of } from "../../../config/common/sha256";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { withProgress } from "../../shared/terminal/progress";
import { layout, type Manifest } from "./manifest";

/** Writes a file atomically: `write` gets a temporary name, and the file is renamed when it is complete. */
export async function writeAtomically(
  file: string,
  write: (unfinished: string) => unknown,
): Promise<void> {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  try {
    await write(`${file}.part`);
    fs.renameSync(`${file}.part`, file);
  } finally {
    fs.rmSync(`${file}.part`, { force: true });
  }
}

/** Writes several files, given as texts by their paths. All are written before the first is renamed, so a full disk replaces none. */
export function writeTexts(directory: string, texts: Readonly<Record<string, string>>): void {
  const files = Object.entries(texts).map(([name, text]) => ({
    file: path.join(directory, name),
    text,
  }));
  try {
    for (const { file, text } of files) fs.writeFileSync(`${file}.part`, text);
    for (const { file } of files) fs.renameSync(`${file}.part`, file);
  } finally {
    for (const { file } of files) fs.rmSync(`${file}.part`, { force: true });
  }
}

/** A file's SHA-256, in hexadecimal digits. */
export async function sha256OfFile(file: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(fs.createReadStream(file, { highWaterMark: 1024 ** 2 }), hash);
  return hash.digest("hex");
}

/** A file's size; `undefined` if there is no such file. */
export function sizeOf(file: string): number | undefined {
  return fs.statSync(file, { throwIfNoEntry: false })?.size;
}

/**
 * Returns the size and the digest of each file, for the new manifest. Only the files that this `bundle create` has written are hashed.
 * The others keep their previous digests. Otherwise, a file that was damaged in the meantime would get a new digest, and count as valid.
 *
 * @param names the files' paths in the directory.
 * @param previous the files in the manifest of the previous `bundle create`.
 * @param since when this `bundle create` began, in milliseconds since 1970.
 */
export async function listFiles(
  directory: string,
  names: readonly string[],
  previous: Manifest["files"],
  since: number,
): Promise<Manifest["files"]> {
  const files: Manifest["files"] = {};
  for (const name of [...new Set(names)].sort()) {
    const { size: bytes, mtimeMs } = fs.statSync(path.join(directory, name));
    // A layer of an image is named after its digest, so it need not be hashed.
    const [, sha256] = /^images\/.*\/([\da-f]{64})$/.exec(name) ?? [];
    if (sha256 !== undefined) {
      files[name] = { bytes, sha256 };
      continue;
    }
    const previousEntry = previous[name];
    // The margin of two seconds is for file systems that round times down, and so make a new file look older.
    const isFromEarlierBundle = previousEntry?.bytes === bytes && mtimeMs < since - 2000;
    files[name] = isFromEarlierBundle
      ? previousEntry
      : { bytes, sha256: await sha256OfFile(path.join(directory, name)) };
  }
  return files;
}

/** Matches the paths that `bundle create` downloads to, and settings.yaml. `prune` deletes nothing else, so a user's own files stay. */
const bundleFilePattern =
  /^(web\/(apt|files\/etcd)\/|images\/[\da-f]{64}|charts\/.*-[\da-f]{12}\.tgz|pulumi\/plugin-.*\.tar\.gz|settings\.yaml$)/;

/** Deletes what an earlier or interrupted `bundle create` has left, unless the manifest lists it. */
export function prune(directory: string, { files }: Manifest): void {
  // Visits a file, or a directory with all its contents. A directory that becomes empty is deleted too, unless it is a symbolic link.
  const visit = (name: string): void => {
    const fullPath = path.join(directory, name);
    if (fs.statSync(fullPath, { throwIfNoEntry: false })?.isDirectory()) {
      for (const inner of fs.readdirSync(fullPath)) visit(`${name}/${inner}`);
      const isLinkToOtherDisk = fs.lstatSync(fullPath).isSymbolicLink();
      const isRemovable = !isLinkToOtherDisk && fs.readdirSync(fullPath).length === 0;
      if (isRemovable && bundleFilePattern.test(name)) fs.rmdirSync(fullPath);
    } else if (bundleFilePattern.test(name) && !Object.hasOwn(files, name)) {
      fs.rmSync(fullPath, { force: true });
    }
  };
  [layout.web, layout.images, layout.charts, layout.pulumi, layout.settings].forEach(visit);
}

/**
 * Builds the text of the bundle's file SHA256SUMS, for `sha256sum --check`.
 *
 * @param read returns the text of manifest.json or CONTENTS.md. The manifest does not list these two files, so they are hashed here.
 */
export function sumsOf({ files }: Manifest, read: (name: string) => string): string {
  return [
    ...Object.entries(files).map(([name, { sha256 }]) => `${sha256}  ${name}\n`),
    ...[layout.contents, layout.manifest].map((name) => `${sha256Of(read(name))}  ${name}\n`),
  ].join("");
}

/**
 * Compares the bundle's files with its manifest, and returns what is wrong with each missing or damaged file, by its path.
 *
 * @param pathPrefixes only the files whose paths begin with one of these texts are checked. The default matches all files.
 */
export async function damageIn(
  directory: string,
  manifest: Manifest,
  pathPrefixes: readonly string[] = [""],
): Promise<Map<string, string>> {
  const damage = new Map<string, string>();
  const read = (name: string): string => readLocalFile(path.resolve(directory, name)) ?? "";
  // The manifest cannot vouch for itself. If it is damaged, it no longer gives the text that SHA256SUMS has.
  if (read(layout.sums) !== sumsOf(manifest, read))
    damage.set(layout.sums, `does not fit ${layout.manifest} and ${layout.contents}`);
  for (const [name, { bytes, sha256 }] of Object.entries(manifest.files)) {
    if (!pathPrefixes.some((start) => name.startsWith(start))) continue;
    const file = path.join(directory, name);
    const size = sizeOf(file);
    if (size === undefined) damage.set(name, "is missing");
    else if (size !== bytes) damage.set(name, `has ${size} bytes instead of ${bytes}`);
    else {
      const actualDigest = await sha256OfFile(file).catch(() => undefined);
      if (actualDigest === undefined) damage.set(name, "cannot be read");
      else if (actualDigest !== sha256) damage.set(name, "is damaged");
    }
  }
  return damage;
}

/** A line for each damaged file, with the image that the file belongs to. */
export function damageLines(damage: ReadonlyMap<string, string>, { images }: Manifest): string[] {
  return [...damage].map(([name, what]) => {
    const image = images.find(({ folder }) => name.startsWith(`${folder}/`));
    return `${name}${image === undefined ? "" : `, a part of the image ${image.source},`} ${what}`;
  });
}

/** What to do about damaged files. */
export const fixForDamage =
  "copy these files again; if the original directory is damaged too, delete them there, and run `kubeadm-ha bundle create` again";

/** Checks the bundle's files, or only those with these path prefixes. @throws Failure that names each missing or damaged file. */
export async function requireUndamaged(
  directory: string,
  manifest: Manifest,
  pathPrefixes?: readonly string[],
): Promise<void> {
  const damage = await withProgress(
    "checking the files",
    damageIn(directory, manifest, pathPrefixes),
  );
  if (damage.size === 0) return;
  const lines = damageLines(damage, manifest).map((line) => `\n  ${line}`);
  throw new Failure(
    `the bundle ${directory} is damaged; nothing was changed:${lines.join("")}`,
    fixForDamage,
  );
}
