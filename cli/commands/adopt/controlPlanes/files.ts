// Moves the files that components read into the stack, so that a control plane which is added later gets them.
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
import { onHost, type StaticPod } from "./staticPod";

/** What kubeadm or the system puts on every control plane. */
const standardFiles = new RegExp(
  "^/etc/(ssl/certs/ca-certificates\\.crt|kubernetes/((admin|controller-manager|scheduler)\\.conf|" +
    "pki/(sa\\.(key|pub)|(ca|front-proxy-(ca|client)|apiserver(-(kubelet|etcd)-client)?|etcd/(ca|server|peer|healthcheck-client))\\.(crt|key))))$",
);

/** All settings and secrets of a stack together may have 128 KiB. */
const largestBytes = 48 * 1024;

/** The files of the stack, of all control planes together. */
export class StackFiles {
  private readonly texts = new Map<string, string>();
  /** The names that each path of the hosts has got. */
  private readonly names = new Map<string, ReadonlySet<string>>();

  /** Takes a file under its own name, or with a number in front if another text has that. @returns its new path. */
  add(path: string, text: string): string {
    const baseName =
      posix
        .basename(path)
        .replace(/[^\w.-]/g, "-")
        .replace(/^[_.-]+/, "")
        .slice(-90) || "file";
    // A cluster that was released has the generated key under the name that is reserved for it.
    const wanted = baseName === encryptionFile ? "encryption.yaml" : baseName;
    let name = wanted;
    for (let i = 2; (this.texts.get(name) ?? text) !== text; i++) name = `${i}-${wanted}`;
    this.texts.set(name, text);
    this.names.set(path, new Set([...(this.names.get(path) ?? []), name]));
    return `${controlPlaneFilesPath}/${name}`;
  }

  /** The files for `kubernetes.files`, or those for the secret `secretFiles`. */
  of(kind: "plain" | "secret"): Readonly<Record<string, string>> {
    return Object.fromEntries(
      [...this.texts].filter(([, text]) => isPublicFile(text) === (kind === "plain")),
    );
  }

  /**
   * Reports what a host loses when its folder gets exactly these files.
   *
   * @param directory what it has there now, by path.
   * @returns whether the folder changes.
   */
  reportReplacing(directory: ReadonlyMap<string, string>, report: Report): boolean {
    const isKept = (path: string): boolean =>
      this.texts.get(posix.basename(path)) === directory.get(path);
    const others = [...directory.keys()].filter((path) => !isKept(path));
    for (const path of others) {
      if (this.names.has(path) || posix.basename(path) === encryptionFile) continue;
      report(
        "loss",
        `${path} is deleted, because that directory is for the stack's files`,
        "move it to another directory if anything needs it",
      );
    }
    return others.length > 0 || directory.size < this.texts.size;
  }

  /** Names the files that are not the same on all hosts. */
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
export interface Moved {
  readonly intent: Intent;
  /** The files that were moved, by their paths on the host. */
  readonly sources: readonly string[];
  /** The paths that the component's flags and files still name. */
  readonly inUse: readonly string[];
}

/** Moves the files of one component. One that cannot move stays where it is, with a finding. */
export async function moveFiles(
  host: FoundHost,
  intent: Intent,
  files: StackFiles,
  report: Report,
): Promise<Moved> {
  const { component } = intent;
  const [sources, inUse]: [string[], string[]] = [[], []];

  const move = async (path: string, parents: readonly string[]): Promise<string> => {
    const source = onHost(intent, path)?.path;
    if (source === undefined || standardFiles.test(source) || parents.includes(path)) return path;
    const text = (await host.readFiles([source])).get(source);
    if (text === undefined) {
      const what = `${component} needs the file ${source}, which is missing, so it would not start again`;
      report("obstacle", what, "put the file back, or remove the setting that names it");
      return path;
    }
    const hindrance = whyUnmovable(intent, text);
    if (hindrance !== undefined) {
      report(
        "note",
        `you still manage ${source} of ${component}, because ${hindrance}: copy it to each new control plane before that joins`,
      );
      return path;
    }
    const moved = await withReplacedPaths(text, filesInText(text), async (named) =>
      JSON.stringify(await move(posix.resolve(posix.dirname(path), named), [...parents, path])),
    );
    sources.push(source);
    inUse.push(...pathsIn(moved));
    return files.add(source, moved);
  };

  const flags = new Map<string, readonly string[]>();
  const reasons = [...intent.reasons];
  for (const [name, values] of intent.flags) {
    const moved: string[] = [];
    for (const value of values)
      moved.push(
        await withReplacedPaths(value, filesInFlag(name, value), (path) => move(path, [])),
      );
    flags.set(name, moved);
    inUse.push(...moved.flatMap(pathsIn));
    if (moved.join() !== values.join())
      reasons.push(`--${name} names a file in ${controlPlaneFilesPath}`);
  }
  return { intent: { ...intent, flags, reasons }, sources, inUse };
}

function whyUnmovable({ component }: StaticPod, text: string): string | undefined {
  if (component === "etcd") return "etcd does not see the stack's files";
  if (text === "") return "it is empty";
  if (text.includes("\0") || text.includes("\uFFFD")) return "it is not text";
  return Buffer.byteLength(text) > largestBytes ? "it is too large for a stack file" : undefined;
}

/** A text with other paths. One that stays the same keeps its spelling. */
async function withReplacedPaths(
  text: string,
  mentions: readonly Mention[],
  replace: (path: string) => Promise<string>,
): Promise<string> {
  let result = "";
  let done = 0;
  for (const { path, start, end } of mentions) {
    const replacement = await replace(path);
    if (replacement === JSON.stringify(path)) continue;
    [result, done] = [result + text.slice(done, start) + replacement, end];
  }
  return result + text.slice(done);
}

/** Names the files of a host that the components no longer read. */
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
