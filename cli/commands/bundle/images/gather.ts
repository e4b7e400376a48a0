// Downloads container images from their registries ("origins") for `kubeadm-ha bundle create`. A registry without internet access (the
// "mirror") is filled from them later. Each image's directory is named after the image's digest. So an interrupted command can resume
// without a record of its progress, and one request shows whether a tag points to a new image.
import { mkdir, rename, rm } from "node:fs/promises";
import path from "node:path";

import type { RegistryLogins } from "../../../../config/charts/download";
import { Failure } from "../../../../config/common/failure";
import { ociDigestOf } from "../../../../config/common/sha256";
import type { Architecture } from "../../../../config/facts/etcdReleases";
import { isReference, parseReference } from "../../../shared/downloads/reference";
import { warn } from "../../../shared/terminal/print";
import { withProgress } from "../../../shared/terminal/progress";
import { layout, type BundledImage } from "../manifest";
import { forEachImage } from "./batch";
import { hexOf, parseManifest, platformsOf, readCopy, type Copy } from "./content";
import { RegistryFault } from "./faults";
import { nameInMirror } from "./names";
import { Skopeo } from "./skopeo";

/**
 * Copies the images that the bundle lacks from their origins.
 *
 * @param sources the images' references, such as `docker.io/team/app:1`.
 * @param previous the images that the bundle had before. If an image's origin fails now, the earlier copy is kept.
 * @returns the images, and their files relative to the bundle's directory.
 * @throws Failure that names all images that failed, after the others are copied.
 */
export function gatherImages(
  directory: string,
  sources: readonly string[],
  architectures: readonly Architecture[],
  logins: RegistryLogins,
  previous: readonly BundledImage[],
): Promise<{ images: BundledImage[]; files: string[] }> {
  return Skopeo.with(logins, "origin", async (skopeo) => {
    // Several references may have the same digest, and are handled in parallel. The map has promises, so that they share one download.
    const copyByDigest = new Map<string, Promise<Copy>>();
    const imageByMirrorName = new Map<string, SourceAndDigest>();
    const files = new Set<string>();

    const wanted = [...new Set(sources)].map((source) => ({ source }));
    const images = await forEachImage(wanted, "downloaded", async ({ source }) => {
      const digest = await digestToCopy(skopeo, source, architectures).catch((error: unknown) =>
        previousDigestOrThrow(directory, previous, source, error),
      );
      reserveMirrorName(imageByMirrorName, { source, digest });

      const imageDirectory = imageDirectoryOf(digest);
      const copy = await copyByDigest.getOrInsertComputed(digest, () =>
        download(skopeo, source, digest, path.join(directory, imageDirectory)),
      );
      requireArchitectures(copy.platforms, architectures);
      for (const file of copy.files) files.add(`${imageDirectory}/${file}`);
      // The platform linux/arm64 gives the architecture arm64. Other systems, such as Windows, are left out.
      const linux = copy.platforms.flatMap((platform) => /^linux\/(.*)/.exec(platform)?.[1] ?? []);
      return { source, digest, architectures: linux, folder: imageDirectory };
    });
    return { images, files: [...files].sort() };
  });
}

type SourceAndDigest = Pick<BundledImage, "source" | "digest">;

/** After an origin has failed, falls back to the previous bundle's copy of the image. Without a whole copy, the error is thrown again. */
function previousDigestOrThrow(
  directory: string,
  previous: readonly BundledImage[],
  source: string,
  error: unknown,
): string {
  const { digest } = previous.find((image) => image.source === source) ?? {};
  if (!(error instanceof RegistryFault) || digest === undefined) throw error;
  if (readCopy(path.join(directory, imageDirectoryOf(digest)), digest) === undefined) throw error;
  warn(`the bundle keeps its earlier ${source}, because ${error.problem}`);
  return digest;
}

/**
 * Records the name that an image will have in the mirror. That name lacks the registry, so docker.io/team/app:1 and quay.io/team/app:1 both
 * become team/app:1.
 *
 * @throws Failure if a different image has that name already.
 */
function reserveMirrorName(
  imageByName: Map<string, SourceAndDigest>,
  image: SourceAndDigest,
): void {
  const name = nameInMirror(image);
  const namesake = imageByName.get(name);
  if (namesake === undefined) imageByName.set(name, image);
  else if (namesake.digest !== image.digest) {
    throw new Failure(
      `${namesake.source} is another image, but a mirror would have both as ${name}`,
      "refer to one of them by its digest",
    );
  }
}

/**
 * Checks that the origins have these images, without downloading any.
 *
 * @throws Failure that names all images that are mistyped, missing, or not built for these architectures.
 */
export async function requireImages(
  sources: readonly string[],
  architectures: readonly Architecture[],
  logins: RegistryLogins,
): Promise<void> {
  if (sources.length === 0) return;
  const wanted = [...new Set(sources)].map((source) => ({ source }));
  await Skopeo.with(logins, "origin", (skopeo) =>
    forEachImage(wanted, "downloaded", async ({ source }) => {
      await digestToCopy(skopeo, source, architectures);
      // `digestToCopy` does not ask the registry about a reference that has a digest, so that is done here.
      const { registry, path: repository, digest } = parseReference(source);
      if (digest) await skopeo.inspect({ host: registry, name: `${repository}@${digest}` });
    }),
  );
}

function imageDirectoryOf(digest: string): string {
  return `${layout.images}/${hexOf(digest)}`;
}

/**
 * Returns the digest to copy: the reference's own digest, or else the digest to which its tag points. A tag often points to an index, which
 * lists an image for each platform. If only one architecture is wanted, that image's digest is returned in place of the index's.
 */
async function digestToCopy(
  skopeo: Skopeo,
  source: string,
  architectures: readonly Architecture[],
): Promise<string> {
  if (!isReference(source)) {
    throw new Failure("this is no reference to an image", {
      fix: "write [REGISTRY/]PATH[:TAG][@sha256:DIGEST], with the path in lowercase",
    });
  }
  const { registry, path: repository, tag = "latest", digest } = parseReference(source);
  // Taking one platform out of an index would change the digest, so a reference with a digest is copied with all platforms.
  if (digest !== undefined) return digest;
  const text = await skopeo.inspect({ host: registry, name: `${repository}:${tag}` });
  const found = parseManifest(text);
  // Only an index has `manifests`. `ociDigestOf(text)` is the digest of whatever the tag points to, be it an image or an index.
  if (!("manifests" in found)) return ociDigestOf(text);
  requireArchitectures(platformsOf(found.manifests.map((entry) => entry.platform)), architectures);
  if (new Set(architectures).size > 1) return ociDigestOf(text);
  // An index may have several builds for an architecture. Only the oldest variant (amd64/v1, arm64/v8, or none) runs on all its processors.
  const singleImage = found.manifests.find(
    ({ platform }) =>
      platform?.os === "linux" &&
      platform.architecture === architectures[0] &&
      [undefined, "v1", "v8"].includes(platform.variant),
  );
  return singleImage?.digest ?? ociDigestOf(text);
}

function requireArchitectures(platforms: readonly string[], wanted: readonly string[]): void {
  const missing = wanted.filter((architecture) => !platforms.includes(`linux/${architecture}`));
  if (missing.length === 0) return;
  throw new Failure(
    `there is no build for ${missing.join(" and ")}, only for ${platforms.join(", ") || "no platform"}`,
    "use an image that has one, or correct --architecture",
  );
}

/** Downloads an image into the directory `to`, unless a whole copy is there. The directory only gets its name when the copy is verified. */
async function download(skopeo: Skopeo, source: string, digest: string, to: string): Promise<Copy> {
  const present = readCopy(to, digest);
  if (present !== undefined) return present;
  const { registry, path: repository } = parseReference(source);
  const partial = `${to}.partial`;
  const remove = (target: string): Promise<void> => rm(target, { recursive: true, force: true });
  await remove(partial);
  try {
    await mkdir(partial, { recursive: true });
    const image = { host: registry, name: `${repository}@${digest}` };
    await withProgress(`downloading ${source}`, skopeo.copy(image, partial));
    const copy = readCopy(partial, digest);
    if (copy === undefined) {
      throw new Failure("skopeo's copy is no whole image with the origin's digest", {
        fix: "use skopeo 1.6 or later, and an image in OCI's format or Docker's schema 2",
      });
    }
    await remove(to);
    await rename(partial, to);
    return copy;
  } finally {
    await remove(partial);
  }
}
