import { randomUUID } from "node:crypto";
import {
  chownSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";

import { Failure } from "../../../config/common/failure";

/**
 * Atomically writes a file that only its owner can read. A symbolic link is followed and kept, and an existing file keeps its owner.
 *
 * @throws Failure if the path leads to something other than a regular file.
 */
export function writePrivateFile(file: string, contents: string | Buffer): void {
  const target = resolveLinks(file);
  const previous = lstatSync(target, { throwIfNoEntry: false });
  if (previous?.isFile() === false) throw new Failure(`${file} is not a regular file`);
  const temporary = `${target}.${randomUUID()}`;
  try {
    writeFileSync(temporary, contents, { mode: 0o600, flag: "wx", flush: true });
    // Only root can give the new file to the previous owner, as is needed under sudo.
    if (previous !== undefined && process.getuid?.() === 0)
      chownSync(temporary, previous.uid, previous.gid);
    renameSync(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** Unlike `realpath`, this also follows a link to a file that does not exist yet. Like Linux, it gives up after 40 links. */
function resolveLinks(file: string, depth = 0): string {
  const directory = realpathSync(path.dirname(file));
  const resolved = path.join(directory, path.basename(file));
  const isLink = lstatSync(resolved, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink && depth < 40
    ? resolveLinks(path.resolve(directory, readlinkSync(resolved)), depth + 1)
    : resolved;
}
