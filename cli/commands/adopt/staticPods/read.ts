// Reads the user's own static pods on one control plane node, such as kube-vip, with the files that they mount. `kubeadm-ha adopt` puts
// them into the setting `staticPods`.
import { posix } from "node:path";

import { YAMLException } from "js-yaml";

import { staticPodFaultOf } from "../../../../config/checks/rules/staticPods";
import { valueAt } from "../../../../config/common/tree";
import { staticPods as kubeadmPods } from "../../../../config/facts/ownSettings";
import {
  hostPathsIn,
  isPodFilePath,
  manifestsDirectory,
  parsePodManifest,
  placeholders,
  type PodFile,
} from "../../../../config/facts/staticPods";
import { staticPods as staticPodsSchema } from "../../../../config/schema/staticPods";
import { podIn } from "../controlPlanes/staticPod";
import type { Report } from "../findings";
import type { FoundHost } from "../foundCluster";

/** One of the user's static pods, as a host has it. */
export interface FoundPod {
  /** Its name in the stack file. */
  readonly name: string;
  readonly manifest: PodFile;
  /** The manifest's text on the host. Where this text mounts super-admin.conf, `manifest` mounts admin.conf. */
  readonly textOnHost: string;
  readonly files: readonly PodFile[];
}

/** The size limit for one file. All settings and secrets of a stack together may have 128 KiB. */
const largestBytes = 24 * 1024;
const mostFiles = 20;

/** Returns the pods that a stack file can hold. For each of the user's other pods, it reports a note that says why the pod is left out. */
export async function readPods(host: FoundHost, report: Report): Promise<FoundPod[]> {
  const pods: FoundPod[] = [];
  for (const [path, textOnHost] of await host.readFiles([`${manifestsDirectory}/*`])) {
    const podName = valueAt(podIn(textOnHost), "metadata.name");
    // Skip kubeadm's pods, such as kube-apiserver, which ../controlPlanes/ imports, and kubeadm-ha's own pods.
    if (typeof podName !== "string" || Object.hasOwn(kubeadmPods, podName)) continue;
    if (podName.startsWith("kubeadm-ha-")) continue;
    // Guides for kube-vip mount super-admin.conf, because admin.conf has no rights yet during `kubeadm init`. But only the first node has
    // super-admin.conf, and the stack's manifest must work on every control plane node. So the path is changed to admin.conf.
    const text = textOnHost.replace(
      /(\bpath"?: *["']?\/etc\/kubernetes\/)super-(admin\.conf)/g,
      "$1$2",
    );
    const name = posix.basename(path).replace(/\.yaml$/, "");
    const whyUnfit = whyManifestIsUnfit(path, name, text);
    if (whyUnfit !== undefined) {
      report("note", unmanagedText(`the static pod ${path}`, whyUnfit));
      continue;
    }
    const files: PodFile[] = [];
    for (const mounted of new Set(hostPathsIn(parsePodManifest(text)))) {
      const found = await mountedFiles(host, posix.resolve("/", mounted), report);
      files.push(...found.filter((file) => !files.some((other) => other.path === file.path)));
    }
    pods.push({ name, textOnHost, manifest: { path, text, mode: "0600" }, files });
  }
  return pods;
}

/** The text of the note about a pod or a file that the stack cannot take, and that the user keeps managing. */
export function unmanagedText(what: string, reason: string): string {
  return `you still manage ${what}, because ${reason}: a control plane that is added or reset later does not get it`;
}

/** Says why the setting `staticPods` cannot hold this manifest; `undefined` if it can. */
function whyManifestIsUnfit(path: string, name: string, text: string): string | undefined {
  const fitsSchema = staticPodsSchema.safeParse([{ name, manifest: text }]).success;
  if (!/\.(ya?ml|json)$/.test(path) || !fitsSchema)
    return "its name is not that of a file in YAML or JSON";
  try {
    const fault = staticPodFaultOf(parsePodManifest(text));
    return whyTextIsUnfit(text) ?? (fault && `a pod in staticPods ${fault}`);
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    return "it is not one valid YAML document";
  }
}

function whyTextIsUnfit(text: string): string | undefined {
  // U+FFFD stands for bytes that were not valid UTF-8.
  if (text.includes("\0") || text.includes("\uFFFD")) return "it is not text";
  if (Buffer.byteLength(text) > largestBytes) return "it is too large for a stack file";
  // A run would take a text such as {{host.name}} for a placeholder, and replace it.
  return text.search(placeholders) < 0 ? undefined : "it has text that looks like a placeholder";
}

function whyFileIsUnfit(file: PodFile, owner: string | undefined): string | undefined {
  if (owner !== "0:0") return "it does not belong to root";
  // Only the file's path and mode are to be checked here. The schema takes whole pods, so the file is put into a made-up pod.
  const trial = [{ name: "pod", manifest: "pod", files: [{ ...file, text: "" }] }];
  if (!staticPodsSchema.safeParse(trial).success)
    return "a stack file cannot have its name or its mode";
  return whyTextIsUnfit(file.text);
}

/** Reads the files at or below a path that a pod mounts. A file that a stack file cannot hold is left out, with a note. */
async function mountedFiles(host: FoundHost, mounted: string, report: Report): Promise<PodFile[]> {
  if (!isPodFilePath(mounted) || mounted === "/etc/kubernetes") return [];
  const printed = await host.inspect("list-files", { FILE_PATH: mounted });
  // The script prints a line `MODE UID:GID BYTES PATH` for each file.
  const listed = [...printed.matchAll(/^(\d+) (\S+) (\d+) (\/.*)$/gm)]
    .map(([, mode = "", owner, bytes, path = ""]) => ({ mode: `0${mode}`, owner, bytes, path }))
    .filter(({ path }) => isPodFilePath(path))
    .toSorted((a, b) => a.path.localeCompare(b.path, "en"));
  if (listed.length > mostFiles) {
    report(
      "note",
      unmanagedText(`the directory ${mounted}`, `it has more than ${mostFiles} files`),
    );
    return [];
  }
  const isSmall = ({ bytes }: (typeof listed)[number]): boolean => Number(bytes) <= largestBytes;
  const texts = await host.readFiles(listed.filter(isSmall).map(({ path }) => path));
  return listed.flatMap(({ path, mode, owner }) => {
    const text = texts.get(path);
    const file = { path, mode, text: text ?? "" };
    const whyUnfit =
      text === undefined ? "it is too large for a stack file" : whyFileIsUnfit(file, owner);
    if (whyUnfit === undefined) return [file];
    report("note", unmanagedText(`the file ${path}`, whyUnfit));
    return [];
  });
}
