// Reads the files that a stack file names, such as manifests and keys, with a limit on their size.
import { closeSync, openSync, readSync } from "node:fs";
import { homedir } from "node:os";
import { resolve } from "node:path";

import { limits } from "../constants/limits";

/** The text of a file on the machine that runs Pulumi; `undefined` if it cannot be read: see {@link whyUnreadable}. */
export function readLocalFile(file: string): string | undefined {
  const bytes = bytesOf(file);
  return typeof bytes === "string" ? undefined : new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** The bytes of a file on the machine that runs Pulumi; `undefined` if it cannot be read. */
export function readLocalBytes(file: string): Buffer | undefined {
  const bytes = bytesOf(file);
  return typeof bytes === "string" ? undefined : bytes;
}

/** Detects an encoding by its byte order mark, which TextDecoder then drops. Windows' editors write one, and PowerShell's `>` UTF-16. */
export function encodingOf(bytes: Buffer): string {
  const mark = bytes.toString("hex", 0, 2);
  return mark === "fffe" ? "utf-16le" : mark === "feff" ? "utf-16be" : "utf-8";
}

/** The message about a file that {@link readLocalFile} cannot read; `undefined` if it can. */
export function whyUnreadable(file: string): string | undefined {
  const bytes = bytesOf(file);
  if (bytes === "unreadable") return `cannot read the file ${file}`;
  return bytes === "too large" ? tooLargeMessage(file) : undefined;
}

/** The message about a file above the limit. */
export function tooLargeMessage(file: string): string {
  return `${file} has more than ${limits.fileBytes / 1024 ** 2} MiB; check that it is the right file`;
}

let baseDirectory = "";

/** Makes relative paths begin in this directory. Changing the working directory instead would also move the files that a command writes. */
export function resolvePathsFrom(directory: string): void {
  baseDirectory = directory;
}

/** The absolute path of a file that the stack file names. A leading `~/` is the home directory. */
export function absolutePath(file: string): string {
  return resolve(baseDirectory, file.replace(/^~(?=\/)/, homedir()));
}

/** Reads a file up to the limit, because the size of a pipe or a device is not known before. */
function bytesOf(file: string): Buffer | "unreadable" | "too large" {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(absolutePath(file), "r");
    const chunks: Buffer[] = [];
    for (let size = 0; size <= limits.fileBytes;) {
      const chunk = Buffer.allocUnsafe(64 * 1024);
      const length = readSync(descriptor, chunk);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, length));
      size += length;
    }
    return "too large";
  } catch {
    // The file does not exist, is a directory, or has the wrong permissions. The user gets a message with its name.
    return "unreadable";
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
