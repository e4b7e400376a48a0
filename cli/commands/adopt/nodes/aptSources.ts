// Reads the nodes' apt sources for `kubeadm-ha adopt`, to find out where upgrades and new nodes will get the packages of Kubernetes.
import { isDeepStrictEqual } from "node:util";

import { mirror } from "../../../../config/schema/mirror";
import type { Description } from "../description";
import { about, note } from "../findings";
import { filesIn, linesOf, ownSourcesFile, type Inventory } from "./inventory";

const mirrorKeyFile = "apt-mirror.asc";

/** One repository in a host's sources. */
interface AptSource {
  readonly url: string;
  readonly suite: string;
  readonly components: readonly string[];
  /** The path of its key, or the key itself. */
  readonly signedBy: string;
}

/**
 * Returns the setting `mirror.apt` for the new stack file, if all nodes have the same single source, and that source provides Kubernetes.
 * The setting replaces all of a node's sources, so it fits no other case. Otherwise, the report gets a note about each node that lacks
 * Kubernetes' upstream repository.
 */
export function describeAptSources(nodes: readonly Inventory[]): Description {
  const withoutUpstream = nodes.filter((node) => !usesUpstream(node));
  const [first, ...others] = nodes.map(onlySourceOf);
  if (first !== undefined && others.every((source) => isDeepStrictEqual(source, first))) {
    const { key, ...apt } = first;
    return { settings: { mirror: { apt } }, files: { [mirrorKeyFile]: key }, findings: [] };
  }
  const remark = note(
    "apt has no source at pkgs.k8s.io, where upgrades and new nodes get the packages of Kubernetes",
    "let the nodes reach it, or set mirror.apt to a repository that also has the distribution's packages",
  );
  const findings = withoutUpstream.flatMap(({ host }) => about([host.name], [remark]));
  return { settings: {}, findings };
}

/** Whether a node has Kubernetes' upstream repository, in apt's sources or in kubeadm-ha's private list of sources (`ownSourcesFile`). */
function usesUpstream(node: Inventory): boolean {
  const sources = [...sourcesOf(node), ...entriesIn(node.files.get(ownSourcesFile) ?? "")];
  return sources.some(({ url }) => url.includes("//pkgs.k8s.io/"));
}

/**
 * Returns the fields of `mirror.apt`, and as `key` the text of the signing key. Returns `undefined` unless the node has exactly one source,
 * that source offers kubeadm and has a key, and the stack file's schema (`mirror`) accepts the fields.
 */
function onlySourceOf(node: Inventory): { readonly key: string } | undefined {
  const [source, ...others] = sourcesOf(node);
  if (source === undefined || others.length > 0) return undefined;
  const { url, suite, components, signedBy } = source;
  const apt = {
    url: url.replace(/\/+$/, ""),
    // The suite "./" or "/" means a flat repository, which has no suite.
    ...(!["./", "/"].includes(suite) && { suite }),
    ...(components.length > 0 && { components }),
    keyFile: mirrorKeyFile,
  };
  const key = keyOf(node, signedBy);
  // The section `apt-origins` has the URLs from which apt can install kubeadm.
  const hasKubernetes = node.part("apt-origins").includes(apt.url);
  return key && hasKubernetes && mirror.safeParse({ apt }).success ? { ...apt, key } : undefined;
}

/** The source's signing key in ASCII armor. A binary key is wrapped without a checksum, which RFC 9580 allows. */
function keyOf(node: Inventory, signedBy: string): string | undefined {
  const begin = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
  // A *.sources file can have the key itself in `Signed-By`. The key's lines are then indented, and a dot stands for an empty line.
  if (signedBy.startsWith(begin)) return `${signedBy.replace(/^[ \t]+\.?/gm, "")}\n`;
  // Otherwise `signedBy` is a path, and the section `apt-keys` has a line `PATH BASE64` for each key file.
  const line = linesOf(node.part("apt-keys")).find((candidate) =>
    candidate.startsWith(`${signedBy} `),
  );
  const encoded = line?.slice(signedBy.length + 1);
  if (!encoded) return undefined;
  const text = Buffer.from(encoded, "base64").toString();
  if (text.includes(begin)) return text;
  return `${begin}\n\n${encoded.replace(/.{1,64}/g, "$&\n")}${begin.replace("BEGIN", "END")}\n`;
}

function sourcesOf(node: Inventory): AptSource[] {
  return filesIn(node, "/etc/apt").flatMap((path) => {
    const text = node.files.get(path) ?? "";
    return path.endsWith(".sources") ? stanzasIn(text) : entriesIn(text);
  });
}

/** Parses the one-line format of sources.list: `deb [OPTIONS] URL SUITE COMPONENTS…`. */
function entriesIn(text: string): AptSource[] {
  const found = text.matchAll(/^[ \t]*deb[ \t]+(\[.*?\][ \t]*)?([^#\n]+)/gm);
  return [...found].map(([, options = "", rest = ""]) => {
    const [url = "", suite = "", ...components] = rest.trim().split(/\s+/);
    return { url, suite, components, signedBy: /signed-by=([^\s\]]+)/.exec(options)?.[1] ?? "" };
  });
}

/** Parses the deb822 format of *.sources. */
function stanzasIn(text: string): AptSource[] {
  const stanzas = text.replace(/^#.*\n?/gm, "").split(/\n\s*\n/);
  return stanzas.flatMap((stanza) => {
    // A field's value continues on the following lines that are indented.
    const field = (name: string): string =>
      new RegExp(`^${name}:(.*(\n[ \t].*)*)`, "im").exec(stanza)?.[1]?.trim() ?? "";
    const words = (name: string): string[] => field(name).split(/\s+/).filter(Boolean);
    if (!words("Types").includes("deb") || /^(no|false)$/i.test(field("Enabled"))) return [];
    const rest = { components: words("Components"), signedBy: field("Signed-By") };
    return words("URIs").flatMap((url) =>
      words("Suites").map((suite) => ({ url, suite, ...rest })),
    );
  });
}
