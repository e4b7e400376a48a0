// Writes, hashes, checks and deletes the files of a bundle's folder.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import path from "node:path";
import { pipeline } from "node:stream/promises";

import { Failure } from "../failure";
import { withProgress } from "../progress";
import { layout, type Manifest } from "./manifest";

/** Lets `write` make a file under another name, and renames the file when it is whole. */
export async function writeWhole(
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

/** Writes texts by their paths in the folder. On a full disk it replaces none of them. */
export function writeTexts(folder: string, texts: Readonly<Record<string, string>>): void {
  const files = Object.entries(texts).map(([name, text]) => ({
    at: path.join(folder, name),
    text,
  }));
  try {
    for (const { at, text } of files) fs.writeFileSync(`${at}.part`, text);
    for (const { at } of files) fs.renameSync(`${at}.part`, at);
  } finally {
    for (const { at } of files) fs.rmSync(`${at}.part`, { force: true });
  }
}

/** A text's SHA-256, in hexadecimal digits. */
export function sha256Of(text: string): string {
  return createHash("sha256").update(text).digest("hex");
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
 * The size and the digest of each file. A file that the last manifest lists keeps its digest unless this run has written it, so damage
 * that it has suffered since then does not become valid.
 *
 * @param since when this run began, in milliseconds since 1970.
 */
export async function listFiles(
  folder: string,
  names: readonly string[],
  previous: Manifest["files"],
  since: number,
): Promise<Manifest["files"]> {
  const files: Manifest["files"] = {};
  for (const name of [...new Set(names)].sort()) {
    const { size: bytes, mtimeMs } = fs.statSync(path.join(folder, name));
    // A layer of an image is named after its digest.
    const [, sha256] = /^images\/.*\/([\da-f]{64})$/.exec(name) ?? [];
    if (sha256 !== undefined) {
      files[name] = { bytes, sha256 };
      continue;
    }
    const known = previous[name];
    // Some file systems round times down to two seconds.
    const isKnown = known?.bytes === bytes && mtimeMs < since - 2000;
    files[name] = isKnown ? known : { bytes, sha256: await sha256OfFile(path.join(folder, name)) };
  }
  return files;
}

/** Deletes what the bundle's own folders have beside the files of the manifest. */
export function prune(folder: string, { files }: Manifest): void {
  const visit = (name: string): void => {
    const at = path.join(folder, name);
    const found = fs.lstatSync(at, { throwIfNoEntry: false });
    if (found?.isDirectory()) {
      for (const inner of fs.readdirSync(at)) visit(`${name}/${inner}`);
      if (fs.readdirSync(at).length === 0) fs.rmdirSync(at);
    } else if (!Object.hasOwn(files, name)) {
      fs.rmSync(at, { force: true });
    }
  };
  [layout.web, layout.images, layout.charts, layout.pulumi, layout.settings].forEach(visit);
}

/** What is wrong with each missing or damaged file, by its path. @param below only files whose paths begin with one of these. */
export async function damageIn(
  folder: string,
  { files }: Manifest,
  below: readonly string[] = [""],
): Promise<Map<string, string>> {
  const damage = new Map<string, string>();
  for (const [name, { bytes, sha256 }] of Object.entries(files)) {
    if (!below.some((start) => name.startsWith(start))) continue;
    const file = path.join(folder, name);
    const size = sizeOf(file);
    if (size === undefined) damage.set(name, "is missing");
    else if (size !== bytes) damage.set(name, `has ${size} bytes instead of ${bytes}`);
    else if ((await sha256OfFile(file).catch(() => "")) !== sha256) damage.set(name, "is damaged");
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
export const copyAgain =
  "copy these files again; if the original folder is damaged too, delete them there, and run `kubeadm-ha bundle create` again";

/** @throws Failure that names each missing or damaged file below these paths. */
export async function requireWhole(
  folder: string,
  manifest: Manifest,
  below?: readonly string[],
): Promise<void> {
  const damage = await withProgress("checking the files", damageIn(folder, manifest, below));
  if (damage.size === 0) return;
  const lines = damageLines(damage, manifest).map((line) => `  ${line}\n`);
  throw new Failure(
    `the bundle ${folder} is damaged; nothing was changed:\n${lines.join("")}  fix: ${copyAgain}`,
  );
}
