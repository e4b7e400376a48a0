// Parses the manifests of container images, and verifies an image that skopeo has copied into a bundle. In skopeo's format `dir:`, an
// image is a directory with manifest.json, and with each layer in a file that is named after its digest.
import { readFileSync, statSync } from "node:fs";
import path from "node:path";

import { z } from "zod";

import { Failure } from "../../../../config/common/failure";
import { ociDigestOf } from "../../../../config/common/sha256";

const platformSchema = z.object({
  os: z.string(),
  architecture: z.string(),
  variant: z.string().optional(),
});
/** OCI's "descriptor": a reference to a manifest, an image's configuration or a layer. */
const descriptorSchema = z.object({
  digest: z.string().regex(/^sha256:[\da-f]{64}$/),
  size: z.number(),
  platform: platformSchema.optional(),
});
const manifestSchema = z.union([
  z.object({ manifests: z.array(descriptorSchema) }),
  z.object({ config: descriptorSchema, layers: z.array(descriptorSchema).nullish() }),
]);

/** The manifest of one platform's image, or an index of such manifests. */
export type ImageManifest = z.output<typeof manifestSchema>;

/** A complete copy of an image in a directory. */
export interface Copy {
  /** The platforms that the copy has, such as `linux/amd64`. */
  readonly platforms: readonly string[];
  /** The names of the copy's files in its directory. */
  readonly files: readonly string[];
}

/** A digest without its algorithm. */
export function hexOf(digest: string): string {
  return digest.replace("sha256:", "");
}

/** @throws Failure unless the text is a manifest in the format of OCI, or in Docker's schema 2. */
export function parseManifest(text: string): ImageManifest {
  try {
    return manifestSchema.parse(JSON.parse(text));
  } catch {
    throw new Failure("the manifest has neither OCI's format nor Docker's schema 2", {
      fix: "use a newer build of the image",
    });
  }
}

/**
 * The platforms of an image, such as `linux/amd64`.
 *
 * @param platformFields the `platform` of each entry of an index, or the configuration of a single image.
 */
export function platformsOf(platformFields: readonly unknown[]): string[] {
  const names = platformFields.flatMap((value) => {
    const { data } = platformSchema.safeParse(value);
    // An index also lists attestations, which describe a build and are no images. Their `os` is "unknown".
    return data === undefined || data.os === "unknown" ? [] : `${data.os}/${data.architecture}`;
  });
  return [...new Set(names)].sort();
}

/**
 * Verifies the copy of an image in a directory, and lists its platforms and files.
 *
 * @param digest the digest that the copy's manifest.json must have.
 * @returns `undefined` if a file is missing or damaged.
 */
export function readCopy(directory: string, digest: string): Copy | undefined {
  const files = new Set<string>();
  const readAndList = (name: string): string => {
    files.add(name);
    return readFileSync(path.join(directory, name), "utf8");
  };
  // This throws at the first fault in a manifest or in what it refers to. For speed, layers are only checked by their sizes.
  const verifyManifest = (name: string, expectedDigest: string): ImageManifest => {
    const text = readAndList(name);
    if (ociDigestOf(text) !== expectedDigest) throw new Error(`${name} is damaged`);
    const parsed = parseManifest(text);
    if ("manifests" in parsed) {
      for (const child of parsed.manifests)
        verifyManifest(`${hexOf(child.digest)}.manifest.json`, child.digest);
      return parsed;
    }
    for (const descriptor of [parsed.config, ...(parsed.layers ?? [])]) {
      const blob = hexOf(descriptor.digest);
      files.add(blob);
      if (statSync(path.join(directory, blob)).size !== descriptor.size)
        throw new Error(`${blob} is cut`);
    }
    return parsed;
  };
  try {
    // Every complete copy has skopeo's file `version`. This throws if the file is missing.
    readAndList("version");
    const top = verifyManifest("manifest.json", digest);
    const platformFields: unknown[] =
      "manifests" in top
        ? top.manifests.map((child) => child.platform)
        : [JSON.parse(readAndList(hexOf(top.config.digest)))];
    return { platforms: platformsOf(platformFields), files: [...files] };
  } catch {
    return undefined;
  }
}
