// What a bundle's folder has. No name in it needs more than exFAT can store, and no file needs a mode or is a link.
import path from "node:path";

import { z } from "zod";

import { jsonIn } from "../../config/json";
import { readLocalFile } from "../../config/sources/readLocalFile";
import { Failure } from "../failure";

/** The files and folders of a bundle. */
export const layout = {
  manifest: "manifest.json",
  /** The manifest for people. */
  contents: "CONTENTS.md",
  /** The digests of all other files, for `sha256sum --check`. */
  sums: "SHA256SUMS",
  /** For `init --settings`. Only a bundle for a cluster without a stack file has it. */
  settings: "settings.yaml",
  /** What a web server serves. A later bundle only adds files to it. */
  web: "web",
  apt: "web/apt",
  files: "web/files",
  images: "images",
  charts: "charts",
  pulumi: "pulumi",
} as const;

/** A path in the bundle. A manifest has travelled, so none may lead out of the folder. */
const inside = z
  .string()
  .regex(/^\w[\w.+~-]*(\/\w[\w.+~-]*)*$/, "must be a path in the bundle's folder");
const sha256 = z.string().regex(/^[\da-f]{64}$/);
const digest = z.string().regex(/^sha256:[\da-f]{64}$/);
const architecture = z.enum(["amd64", "arm64"]);

const aptPackage = z.object({
  name: z.string(),
  version: z.string(),
  /** One of the bundle's, or `all`. */
  architecture: z.string(),
  /** The URL that it was downloaded from. */
  origin: z.string(),
  file: inside,
});

const repository = z.object({
  /** The folder below `web/apt` with this bundle's signed index and its key.asc. With a slash after it, it is `mirror.apt.suite`. */
  suite: inside,
  /** The fingerprint of the key that has signed the index, and nothing else. */
  fingerprint: z.string(),
  packages: z.array(aptPackage),
});

const image = z.object({
  /** The reference as the stack file or a manifest has it. */
  source: z.string(),
  /** The digest of the copy. If only one platform was copied, the origin has it as a part of its index. */
  digest,
  /** The architectures for Linux that the copy has. */
  architectures: z.array(z.string()),
  /** In the format of skopeo's transport `dir:`. */
  folder: inside,
});

const schema = z.object({
  /** The version of this format. */
  version: z.literal(1),
  /** The version of kubeadm-ha. */
  createdBy: z.string(),
  /** `ID` and `VERSION_ID` of /etc/os-release, such as ubuntu-24.04. */
  system: z.string(),
  architectures: z.array(architecture),
  /** The stack's version of Kubernetes, and then those of an upgrade's route. */
  kubernetes: z.array(z.string()).min(1),
  /** The values of `--image` and `--package`. A later run in the same folder keeps them, unless it names others. */
  further: z.object({ images: z.array(z.string()), packages: z.array(z.string()) }),
  apt: repository,
  images: z.array(image),
  archives: z.array(z.object({ origin: z.string(), file: inside })),
  charts: z.array(
    z.object({ name: z.string(), version: z.string(), origin: z.string(), digest, file: inside }),
  ),
  pulumi: z.object({
    /** Of the machine that has made the bundle, such as linux-x64. Plugins only run there. */
    platform: z.string(),
    /** The archive with package.json and node_modules. */
    project: inside,
    /** Changes with each installation that changes a package. */
    installation: sha256,
    packages: z.array(z.object({ name: z.string(), version: z.string() })),
    plugins: z.array(z.object({ name: z.string(), version: z.string(), file: inside })),
    /** The programs that Pulumi's machine needs beside these. */
    needs: z.array(z.string()),
  }),
  /** Every file but the manifest, CONTENTS.md and SHA256SUMS. */
  files: z.record(inside, z.object({ bytes: z.number(), sha256 })),
});

/** A bundle's manifest.json. */
export type Manifest = z.output<typeof schema>;

/** The apt repository of a bundle. */
export type BundledRepository = z.output<typeof repository>;

/** An image of a bundle. */
export type BundledImage = z.output<typeof image>;

/** @throws Failure if the folder has no manifest, or a damaged one. */
export function readManifest(folder: string): Manifest {
  const file = path.join(folder, layout.manifest);
  const text = readLocalFile(file);
  if (text === undefined) {
    throw new Failure(
      `${folder} is no complete bundle, because it has no ${layout.manifest}\n  fix: copy the whole folder again; if \`kubeadm-ha bundle create\` was interrupted, run it again first`,
    );
  }
  const value = jsonIn(text);
  const { data, error } = schema.safeParse(value);
  if (data !== undefined) return data;
  if (z.object({ version: z.number().gt(1) }).safeParse(value).success) {
    throw new Failure(
      `a newer kubeadm-ha has made the bundle ${folder}\n  fix: use the kubeadm-ha in the bundle, as its ${layout.contents} says`,
    );
  }
  const [issue] = error.issues;
  const why = value === undefined ? "it is not JSON" : `${issue?.path.join(".")} ${issue?.message}`;
  throw new Failure(`${file} is damaged: ${why}\n  fix: copy the file again`);
}
