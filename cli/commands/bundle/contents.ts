// Writes a bundle's CONTENTS.md: the facts of manifest.json as tables, for the people who carry the bundle to a site or review it there.
import { keyFileOf, layout, type Manifest } from "./manifest";

/** The first line of CONTENTS.md, by which `bundle create` recognizes a directory that it may change. */
export const title = "# A bundle of kubeadm-ha";

/** The total size of a bundle's files, such as "412 MB". */
export function sizeText({ files }: Manifest): string {
  return `${Math.ceil(Object.values(files).reduce((sum, { bytes }) => sum + bytes, 0) / 1e6)} MB`;
}

/** What a bundle is for, such as "Kubernetes 1.37.2 on ubuntu-24.04 (amd64)". */
export function purposeOf({ kubernetes, system, architectures }: Manifest): string {
  return `Kubernetes ${kubernetes.join(", ")} on ${system} (${architectures.join(", ")})`;
}

/** The text of CONTENTS.md. */
export function contentsOf(manifest: Manifest): string {
  const { apt, images, archives, charts, pulumi, files } = manifest;
  const digestOf = (file: string): string => files[file]?.sha256 ?? "";
  const sections = [
    title,
    `kubeadm-ha ${manifest.createdBy} has made this folder for ${purposeOf(manifest)}. It has ${sizeText(manifest)}, and neither a state nor a stack's secrets. ${layout.manifest} has the same facts for programs, and \`sha256sum --check ${layout.sums}\` checks every file.`,
    "## How to use it",
    `The machine that runs Pulumi must be ${pulumi.platform}, and needs: ${pulumi.needs.join("; ")}. There, run \`tar -xzf FOLDER/${pulumi.project}\` in the project's folder, and follow docs/start/air-gapped.md of kubeadm-ha.`,
    "## Packages",
    `apt has checked the signature of each origin. The key ${apt.fingerprint} in ${keyFileOf(manifest)} has signed this bundle's index. Its private part no longer exists.`,
    table(
      ["package", "version", "architecture", "origin", "SHA-256"],
      apt.packages.map((entry) => [
        entry.name,
        entry.version,
        entry.architecture,
        entry.origin,
        digestOf(entry.file),
      ]),
    ),
    "## Images",
    table(
      ["image", "architectures", "digest"],
      images.map((image) => [image.source, image.architectures.join(", "), image.digest]),
    ),
    "## Archives of etcd",
    table(
      ["origin", "SHA-256"],
      archives.map(({ origin, file }) => [origin, digestOf(file)]),
    ),
    "## Charts",
    table(
      ["chart", "version", "origin", "digest"],
      charts.map((chart) => [chart.name, chart.version, chart.origin, chart.digest]),
    ),
    "## Pulumi's plugins",
    table(
      ["plugin", "version", "SHA-256 of its archive here"],
      pulumi.plugins.map(({ name, version, file }) => [name, version, digestOf(file)]),
    ),
    "## npm packages",
    `They are in ${pulumi.project}, whose SHA-256 is ${digestOf(pulumi.project)}. The lock file in it has the origin and the digest of each package.`,
    table(
      ["package", "version"],
      pulumi.packages.map(({ name, version }) => [name, version]),
    ),
  ];
  return `${sections.join("\n\n")}\n`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "There are none.";
  return [head, head.map(() => "---"), ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}
