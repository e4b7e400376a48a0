// Gives `ssh` a private key as Pulumi's plugin gets it: alone, and whatever its file's mode and line endings are.
import { mkdtempSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";

import { absolutePath, readLocalFile } from "../../config/sources/readLocalFile";
import { inOpenSshFormat, keyForOpenSsh } from "../../config/sources/sshPrivateKey";

/**
 * Puts a key into a new directory below `parent`, and returns its path. Beside the user's own file, `ssh` would also use a certificate or a
 * public key. The result is a link if `ssh` accepts that file as it is, so that a killed process leaves no copy of the key behind.
 *
 * @param privateKey the key's text. Default: the contents of `file`.
 */
export function placeLoneKey(parent: string, file: string, privateKey?: string): string {
  const userFile = absolutePath(file);
  const text = inOpenSshFormat(keyForOpenSsh(privateKey ?? readLocalFile(userFile) ?? ""));
  const stats = statSync(userFile, { throwIfNoEntry: false });
  const isAccepted =
    stats?.isFile() === true &&
    (stats.mode & 0o077) === 0 &&
    readFileSync(userFile, "utf8") === text;
  const key = path.join(mkdtempSync(path.join(parent, "key-")), "key");
  if (isAccepted) symlinkSync(userFile, key);
  else writeFileSync(key, text, { mode: 0o600 });
  return key;
}
