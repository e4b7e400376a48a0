// The layout of a bundle, and the schema of its manifest.json. A bundle is a directory that carries a cluster's downloads to a site
// without internet access, often on a USB disk. So all its names fit exFAT, and no file needs a mode or is a link.
import { existsSync } from "node:fs";
import path from "node:path";

import { valid } from "semver";
import { z } from "zod";

import { Failure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import { readLocalFile, whyUnreadable } from "../../../config/sources/readLocalFile";
import { isReference } from "../../shared/downloads/reference";

/** The files and directories of a bundle. */
export const layout = {
  manifest: "manifest.json",
  /** The manifest's contents in a form that people can read. */
  contents: "CONTENTS.md",
  /** The digests of all other files, for `sha256sum --check`. */
  sums: "SHA256SUMS",
  /** The settings to pass to `kubeadm-ha init --settings`. A bundle only has this file if it was made without a stack file. */
  settings: "settings.yaml",
  /** The directory that a web server at the site serves to the hosts. A later bundle only adds files to it. */
  web: "web",
  apt: "web/apt",
  files: "web/files",
  images: "images",
  charts: "charts",
  pulumi: "pulumi",
} as const;

// A manifest comes from another machine, so its texts are not trusted. Each text gets the schema below that fits how we use it.

/** A path in the bundle, which must not lead out of its directory. */
const pathInBundle = z
  .string()
  .regex(/^\w[\w.+~-]*(\/\w[\w.+~-]*)*$/, "must be a path in the bundle's directory");
/** A text that becomes part of a file's name, or a program's argument. */
const word = z.string().regex(/^\w[\w.+~-]*$/, "may only have letters, digits and _.+~-");
/** A text that is only printed or compared. */
const line = z.string().regex(/^\P{Cc}*$/u, "must be one line without control characters");
const reference = z.string().refine(isReference, "must be a reference to an image");
const release = z
  .string()
  .refine((text) => valid(text) === text, "must be an exact version, such as 1.37.2");
const sha256 = z.string().regex(/^[\da-f]{64}$/);
const digest = z.string().regex(/^sha256:[\da-f]{64}$/);
const architecture = z.enum(["amd64", "arm64"]);

const aptPackage = z.object({
  name: line,
  version: line,
  /** One of the bundle's architectures, or `all`. */
  architecture: line,
  /** The URL that it was downloaded from. */
  origin: line,
  file: pathInBundle,
});

const repository = z.object({
  /** The directory below `web/apt` with this bundle's signed index and key.asc. The setting `mirror.apt.suite` is this name and a slash. */
  suite: word,
  /** The fingerprint of the key that has signed the index. That key signs nothing else. */
  fingerprint: line,
  packages: z.array(aptPackage),
});

const image = z.object({
  /** The image's original reference, as the stack file or a Kubernetes manifest names it. */
  source: reference,
  /** The digest of the bundled copy. If only one platform was copied, this is that platform's digest in the original image's index. */
  digest,
  /** The architectures for Linux that the copy has. */
  architectures: z.array(line),
  /** The directory of the copy, in the format of skopeo's transport `dir:`. */
  folder: pathInBundle,
});

const schema = z.object({
  /** The version of this format. */
  version: z.literal(1),
  /** The version of kubeadm-ha. */
  createdBy: line,
  /** The hosts' operating system, such as ubuntu-24.04: `ID` and `VERSION_ID` of /etc/os-release. */
  system: line,
  architectures: z.array(architecture),
  /** The stack's version of Kubernetes, followed by each version that a planned upgrade goes through. */
  kubernetes: z.array(release).min(1),
  /** The values of `--image` and `--package`. A later `bundle create` in the same directory keeps them, unless it is given others. */
  further: z.object({ images: z.array(reference), packages: z.array(word) }),
  apt: repository,
  images: z.array(image),
  archives: z.array(z.object({ origin: line, file: pathInBundle })),
  charts: z.array(
    z.object({ name: word, version: word, origin: line, digest, file: pathInBundle }),
  ),
  pulumi: z.object({
    /** The platform of the machine that has made the bundle, such as linux-x64. The plugins only run on that platform. */
    platform: line,
    /** The archive with the Pulumi project's package.json and node_modules. */
    project: pathInBundle,
    /** A digest of the project's package.json and lock files. It tells whether the archive in `project` is out of date. */
    installation: sha256,
    packages: z.array(z.object({ name: line, version: line })),
    plugins: z.array(z.object({ name: word, version: word, file: pathInBundle })),
    /** What the machine that runs Pulumi needs besides the bundle, in words for the user, such as "Node.js 26 or later". */
    needs: z.array(line),
  }),
  /** Every file but the manifest, CONTENTS.md and SHA256SUMS. */
  files: z.record(pathInBundle, z.object({ bytes: z.number(), sha256 })),
});

/** A bundle's manifest.json. */
export type Manifest = z.output<typeof schema>;

/** The apt repository of a bundle. */
export type BundledRepository = z.output<typeof repository>;

/** An image of a bundle. */
export type BundledImage = z.output<typeof image>;

/** The path of the key that has signed a bundle's packages. */
export function keyFileOf({ apt }: Manifest): string {
  return `${layout.apt}/${apt.suite}/key.asc`;
}

/** Reads and validates a bundle's manifest. @throws Failure if it is missing or damaged. */
export function readManifest(directory: string): Manifest {
  const file = path.resolve(directory, layout.manifest);
  if (!existsSync(file)) {
    throw new Failure(`${directory} is no complete bundle, because it has no ${layout.manifest}`, {
      fix: "copy the whole directory again; if `kubeadm-ha bundle create` was interrupted, run it again first",
    });
  }
  const text = readLocalFile(file);
  if (text === undefined) {
    throw new Failure(
      whyUnreadable(file) ?? `cannot read the file ${file}`,
      "check its permissions, or copy the file again",
    );
  }
  const damaged = (why: string): Failure =>
    new Failure(`${file} is damaged: ${why}`, "copy the file again");
  const value = jsonIn(text);
  if (value === undefined) throw damaged("it is not JSON");
  // The format's version is checked before the schema, so that a newer bundle is not reported as damaged.
  if (z.object({ version: z.number().gt(1) }).safeParse(value).success) {
    throw new Failure(`a newer kubeadm-ha has made the bundle ${directory}`, {
      fix: `use the kubeadm-ha in the bundle, as its ${layout.contents} says`,
    });
  }
  const { data, error } = schema.safeParse(value);
  if (data === undefined) {
    const [issue] = error.issues;
    throw damaged(`${z.core.toDotPath(issue?.path ?? [])} ${issue?.message}`);
  }
  const unlisted = unlistedFile(data);
  if (unlisted !== undefined)
    throw damaged(`it has no digest of ${unlisted} in the right directory`);
  return data;
}

/**
 * Finds a chart, plugin or key that has no digest in `files`, or lies outside its proper directory. Such a file would be used unchecked:
 * `bundle unpack`, for example, only checks the listed files below charts/ and pulumi/.
 */
function unlistedFile(manifest: Manifest): string | undefined {
  const { charts, pulumi, files } = manifest;
  const used = [
    ...charts.map(({ file }) => ({ file, folder: layout.charts })),
    ...pulumi.plugins.map(({ file }) => ({ file, folder: layout.pulumi })),
    { file: keyFileOf(manifest), folder: layout.apt },
  ];
  return used.find(
    ({ file, folder }) => !(file.startsWith(`${folder}/`) && Object.hasOwn(files, file)),
  )?.file;
}
