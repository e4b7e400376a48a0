// Adds lines to the project's .gitignore, so that nobody commits a file with secrets by accident.
import { appendFileSync, existsSync, realpathSync } from "node:fs";
import path from "node:path";

import { readLocalFile } from "../../../config/sources/readLocalFile";
import { note } from "../terminal/print";
import { projectAt } from "./project";

/** Appends the patterns that a directory's .gitignore lacks, and says so. Each pattern names one path, without wildcards. */
export function addToGitignore(directory: string, patterns: readonly string[]): void {
  const file = path.join(directory, ".gitignore");
  const text = readLocalFile(file) ?? "";
  const lines = text.split("\n").map((line) => line.trimEnd());
  const missing = patterns.filter((pattern) => !lines.some((line) => covers(line, pattern)));
  if (missing.length === 0) return;
  const lineEnd = /[^\n]$/.test(text) ? "\n" : "";
  appendFileSync(file, `${lineEnd}${missing.join("\n")}\n`);
  note(`added ${missing.join(", ")} to ${path.relative("", file)}`);
}

/** Makes git ignore a file or a directory with secrets, if it is inside the current project. */
export function keepOutOfGit(file: string): void {
  const project = projectAt(process.cwd());
  if (project === undefined) return;
  const directory = realpathSync(path.dirname(project.file));
  const names = path.relative(directory, withoutLinks(path.resolve(file))).split(path.sep);
  if (names[0] === ".." || names[0] === "" || path.isAbsolute(names.join(path.sep))) return;
  // A line cannot contain a line break or end with a space, but `?` matches both.
  const escaped = names.map((name) => name.replace(/[\\*?[]/g, "\\$&").replace(/[\r\n]|\s$/g, "?"));
  addToGitignore(directory, [`/${escaped.join("/")}`]);
}

/** Whether a line ignores the pattern's path, or a directory above it. A line that does so by a wildcard is not recognized. */
function covers(line: string, pattern: string): boolean {
  const asDirectory = (text: string): string => `${text.replace(/^\/|\/$/g, "")}/`;
  return asDirectory(pattern).startsWith(asDirectory(line));
}

/** Resolves the symbolic links in the part of a path that exists. */
function withoutLinks(file: string): string {
  const parent = path.dirname(file);
  if (existsSync(file)) return realpathSync(file);
  return parent === file ? file : path.join(withoutLinks(parent), path.basename(file));
}
