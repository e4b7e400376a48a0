// Reads the files that a stack file names, such as manifests and keys, with a limit on their size.
import { closeSync, openSync, readSync } from "node:fs";
import { homedir } from "node:os";
import { resolve } from "node:path";

import { limits } from "../constants/limits";

/** Returns the text of a file on the user's machine; `undefined` if it is unreadable or too large. {@link whyUnreadable} says which. */
export function readLocalFile(file: string): string | undefined {
  const bytes = bytesOf(file);
  return typeof bytes === "string" ? undefined : new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** Like {@link readLocalFile}, but returns the bytes. */
export function readLocalBytes(file: string): Buffer | undefined {
  const bytes = bytesOf(file);
  return typeof bytes === "string" ? undefined : bytes;
}

/**
 * Detects a file's encoding by its byte order mark, which TextDecoder then drops. Files from Windows may be in UTF-16: PowerShell's `>`
 * writes them so.
 */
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

/** Returns the message about a file that exceeds the size limit. */
export function tooLargeMessage(file: string): string {
  return `${file} has more than ${limits.fileBytes / 1024 ** 2} MiB; check that it is the right file`;
}

/** The directory in which relative paths begin. The empty string stands for the working directory. */
let baseDirectory = "";

/**
 * Makes the stack file's relative paths begin in this directory. The CLI calls this with the Pulumi program's directory. It does not use
 * `process.chdir`, because that would also change where a command writes its own files.
 */
export function resolvePathsFrom(directory: string): void {
  baseDirectory = directory;
}

/** The absolute path of a file that the stack file names. A leading `~/` is the home directory. */
export function absolutePath(file: string): string {
  return resolve(baseDirectory, file.replace(/^~(?=\/)/, homedir()));
}

/** Reads a file in chunks, and stops once it exceeds the limit. Asking for the size first would not work for a pipe or a device. */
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
    // The file does not exist, is a directory, or has the wrong permissions. `whyUnreadable` has one message for all of these.
    return "unreadable";
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
