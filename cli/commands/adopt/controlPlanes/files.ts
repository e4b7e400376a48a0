// Copies the files that control plane components read, such as an audit policy, into the stack that `kubeadm-ha adopt` writes, and points
// the flags at the copies. A node that is added later then gets these files too. Nothing changes on the hosts here.
import { posix } from "node:path";

import {
  controlPlaneFilesPath,
  encryptionFile,
} from "../../../../config/sources/controlPlaneFiles";
import type { Report } from "../findings";
import type { FoundHost } from "../foundCluster";
import type { Intent } from "./intent";
import { filesInFlag, filesInText, pathsIn, type Mention } from "./namedFiles";
import { isPublicFile } from "./secrets";
import { hostLocationOf, type StaticPod } from "./staticPod";

/** The files that kubeadm or the system puts on every control plane node. The stack needs no copy of them. */
const standardFiles = new RegExp(
  "^/etc/(ssl/certs/ca-certificates\\.crt|kubernetes/((admin|controller-manager|scheduler)\\.conf|" +
    "pki/(sa\\.(key|pub)|(ca|front-proxy-(ca|client)|apiserver(-(kubelet|etcd)-client)?|etcd/(ca|server|peer|healthcheck-client))\\.(crt|key))))$",
);

/** The size limit for one file. All settings and secrets of a stack together may have 128 KiB. */
const largestBytes = 48 * 1024;

/** Collects the files of all control plane nodes for the stack. Runs put these files into `controlPlaneFilesPath` on each such node. */
export class StackFiles {
  /** The files' texts, by their names in the stack. */
  private readonly texts = new Map<string, string>();
  /** For each path on the hosts, its names in the stack: several, if the hosts have different texts. */
  private readonly names = new Map<string, ReadonlySet<string>>();

  /** @param generatedPaths the files that the stack generates again as they are, and of which it needs no copy. */
  constructor(private readonly generatedPaths: readonly string[] = []) {}

  /** Adds a file under its base name, with a number in front if another text has that name. @returns the file's new path on the hosts. */
  add(path: string, text: string): string {
    if (this.generatedPaths.includes(path)) return path;
    // The name gets only characters that are safe in a file name, and is shortened to its last 90.
    const baseName =
      posix
        .basename(path)
        .replace(/[^\w.-]/g, "-")
        .replace(/^[_.-]+/, "")
        .slice(-90) || "file";
    // A cluster can have `encryptionFile`, whose name is reserved, if an earlier stack has given the cluster up with `kubeadm-ha release`.
    const wanted = baseName === encryptionFile ? "encryption.yaml" : baseName;
    const isTaken = (name: string): boolean =>
      this.texts.has(name) && this.texts.get(name) !== text;
    let name = wanted;
    for (let i = 2; isTaken(name); i++) name = `${i}-${wanted}`;
    this.texts.set(name, text);
    this.names.set(path, new Set([...(this.names.get(path) ?? []), name]));
    return `${controlPlaneFilesPath}/${name}`;
  }

  /** The files for `kubernetes.files`, or those for the secret `secretFiles`. */
  ofKind(kind: "plain" | "secret"): Readonly<Record<string, string>> {
    return Object.fromEntries(
      [...this.texts].filter(([, text]) => isPublicFile(text) === (kind === "plain")),
    );
  }

  /**
   * Reports the files that a host loses in the takeover, which leaves only the collected files in `controlPlaneFilesPath`.
   *
   * @param directory the texts that the host has in that directory now, by path.
   * @returns whether the directory changes.
   */
  reportReplacing(directory: ReadonlyMap<string, string>, report: Report): boolean {
    const isKept = (path: string): boolean =>
      this.generatedPaths.includes(path) ||
      this.texts.get(posix.basename(path)) === directory.get(path);
    const deletedPaths = [...directory.keys()].filter((path) => !isKept(path));
    for (const path of deletedPaths) {
      // A file is not lost if the stack has it under another name. Our generated encryption file is checked in encryption.ts.
      if (this.names.has(path) || posix.basename(path) === encryptionFile) continue;
      report(
        "loss",
        `${path} is deleted, because that directory is for the stack's files`,
        "move it to another directory if anything needs it",
      );
    }
    // The directory also changes if it lacks one of the collected files.
    return deletedPaths.length > 0 || directory.size < this.texts.size + this.generatedPaths.length;
  }

  /** Reports the files that are not the same on all hosts. */
  reportUnequal(report: Report): void {
    for (const [path, names] of this.names) {
      if (names.size === 1) continue;
      report(
        "note",
        `${path} differs between the control planes, so each keeps its own text, as one of ${[...names].join(", ")}`,
      );
    }
  }
}

/** A component whose flags name the stack's files. */
export interface ComponentWithCopiedFiles {
  readonly intent: Intent;
  /** The files that were copied, by their paths on the host. */
  readonly sources: readonly string[];
  /** The paths that the component's flags and files still name. */
  readonly inUse: readonly string[];
}

/**
 * Copies the files of one component into the stack, and points its flags at the copies. A file that cannot be copied is reported.
 *
 * @param intent the component's static pod as it should be after the adoption, still with the original paths.
 */
export async function copyFilesIntoStack(
  host: FoundHost,
  intent: Intent,
  files: StackFiles,
  report: Report,
): Promise<ComponentWithCopiedFiles> {
  const { component } = intent;
  const sources: string[] = [];
  const inUse: string[] = [];

  // Returns the path that the component is to use: the path of the stack's copy, or the same path if the file is not copied.
  // A file may name further files, as a kubeconfig names its CA, so this is recursive. `parents` are the files that have led to this file,
  // and stop a cycle.
  const copy = async (path: string, parents: readonly string[]): Promise<string> => {
    // `path` is what the container sees, and `source` is the same file on the host. A file of the image has no source.
    const source = hostLocationOf(intent, path)?.path;
    if (source === undefined || standardFiles.test(source) || parents.includes(path)) return path;
    const text = (await host.readFiles([source])).get(source);
    if (text === undefined) {
      const what = `${component} needs the file ${source}, which is missing, so it would not start again`;
      report("obstacle", what, "put the file back, or remove the setting that names it");
      return path;
    }
    const reasonNotToCopy = whyNotCopyable(intent, text);
    if (reasonNotToCopy !== undefined) {
      report(
        "note",
        `you still manage ${source} of ${component}, because ${reasonNotToCopy}: copy it to each new control plane before that joins`,
      );
      return path;
    }
    const textWithCopies = await withReplacedPaths(text, filesInText(text), async (namedPath) => {
      const absolutePath = posix.resolve(posix.dirname(path), namedPath);
      // The text is YAML or JSON, and a path in JSON's quotes is valid in both.
      return JSON.stringify(await copy(absolutePath, [...parents, path]));
    });
    sources.push(source);
    inUse.push(...pathsIn(textWithCopies));
    return files.add(source, textWithCopies);
  };

  const flags = new Map<string, readonly string[]>();
  const reasons = [...intent.reasons];
  for (const [name, values] of intent.flags) {
    const newValues: string[] = [];
    for (const value of values)
      newValues.push(
        await withReplacedPaths(value, filesInFlag(name, value), (path) => copy(path, [])),
      );
    flags.set(name, newValues);
    inUse.push(...newValues.flatMap(pathsIn));
    if (newValues.join() !== values.join())
      reasons.push(`--${name} names a file in ${controlPlaneFilesPath}`);
  }
  return { intent: { ...intent, flags, reasons }, sources, inUse };
}

function whyNotCopyable({ component }: StaticPod, text: string): string | undefined {
  if (component === "etcd") return "etcd does not see the stack's files";
  if (text === "") return "it is empty";
  // U+FFFD stands for bytes that were not valid UTF-8.
  if (text.includes("\0") || text.includes("\uFFFD")) return "it is not text";
  return Buffer.byteLength(text) > largestBytes ? "it is too large for a stack file" : undefined;
}

/** Replaces each mentioned path in a text. A path that stays the same keeps its spelling and its quotes. */
async function withReplacedPaths(
  text: string,
  mentions: readonly Mention[],
  replace: (path: string) => Promise<string>,
): Promise<string> {
  let result = "";
  let offset = 0;
  for (const { path, start, end } of mentions) {
    const replacement = await replace(path);
    // In a file's text, `replace` returns paths in JSON's quotes. Such a path is unchanged if it equals the quoted original.
    if (replacement === JSON.stringify(path)) continue;
    result += text.slice(offset, start) + replacement;
    offset = end;
  }
  return result + text.slice(offset);
}

/** Reports the files of a host that the components will no longer read, because they read the stack's copies. */
export function reportMovedFiles(sources: readonly string[], report: Report): void {
  const moved = [...new Set(sources)].filter(
    (path) => posix.dirname(path) !== controlPlaneFilesPath,
  );
  if (moved.length === 0) return;
  report(
    "note",
    `the components read copies of these files from kubernetes.files and the secret secretFiles, so change them there from now on: ${moved.join(", ")}`,
  );
}
