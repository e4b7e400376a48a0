// Pushes the images of a bundle into the site's registry, under the names at which the nodes will look for them (`kubeadm-ha bundle push`).
import path from "node:path";

import { Failure } from "../../../../config/common/failure";
import { ociDigestOf } from "../../../../config/common/sha256";
import {
  registryApiOf,
  comparableHostOf,
  splitUrl,
  type ImageSources,
} from "../../../../config/facts/registries";
import type { RegistryPasswords } from "../../../../config/sources/registryPasswords";
import { firstMirrorOf, parseReference } from "../../../shared/downloads/reference";
import { note } from "../../../shared/terminal/print";
import { withProgress } from "../../../shared/terminal/progress";
import type { BundledImage } from "../manifest";
import { forEachImage } from "./batch";
import { parseManifest, platformsOf, readCopy, type Copy } from "./content";
import { RegistryFault } from "./faults";
import { nameInMirror } from "./names";
import { Skopeo, type Remote } from "./skopeo";

/**
 * Pushes the images that their mirrors lack, with the program skopeo.
 *
 * @param sources the settings `registries` and `mirror`, which name the mirrors.
 * @throws Failure that names all images that failed, after the others are pushed.
 */
export function pushImages(
  directory: string,
  images: readonly BundledImage[],
  sources: ImageSources,
  passwords: RegistryPasswords,
): Promise<{ pushed: number; present: number }> {
  return Skopeo.with({ registries: sources.registries, passwords }, "mirror", async (skopeo) => {
    // A result says whether the image had to be pushed.
    const results = await forEachImage(images, "pushed", (image) =>
      pushImage(skopeo, path.join(directory, image.folder), image, targetOf(image, sources)),
    );
    const pushed = results.filter(Boolean).length;
    return { pushed, present: images.length - pushed };
  });
}

/** Where to push an image: to the first mirror that the nodes ask for images of its registry. */
function targetOf(image: BundledImage, sources: ImageSources): Remote {
  const url = firstMirrorOf(parseReference(image.source).registry, sources);
  if (url === undefined) {
    throw new Failure("the stack file names no mirror", {
      fix: "set `mirror.images`, or the `mirrors` of the image's registry in `registries`",
    });
  }
  // The mirror https://harbor.example.com/v2/k8s has the API path /v2/k8s, so library/nginx:1 is pushed as k8s/library/nginx:1.
  const [, apiPath] = splitUrl(registryApiOf(url));
  if (!`${apiPath}/`.startsWith("/v2/")) {
    throw new Failure(`skopeo cannot push to ${url}, because the path does not begin with /v2`, {
      fix: "for the push, name the registry's own host or port in the stack file",
    });
  }
  const isPlainHttp = url.startsWith("http:");
  const host = comparableHostOf(url);
  // The port is written out in two cases. For plain HTTP, skopeo would otherwise try 443 before 80. And it would take a host name with
  // neither a dot nor a port for a user of Docker Hub.
  const needsPort = !host.includes(":") && (isPlainHttp || !host.includes("."));
  return {
    host: needsPort ? `${host}:${isPlainHttp ? 80 : 443}` : host,
    name: `${apiPath}/${nameInMirror(image)}`.slice("/v2/".length),
    isPlainHttp,
  };
}

/** Pushes one image, unless the mirror has it. @returns whether it was pushed. */
async function pushImage(
  skopeo: Skopeo,
  imageDirectory: string,
  { source, digest }: BundledImage,
  target: Remote,
): Promise<boolean> {
  const bundledCopy = readCopy(imageDirectory, digest);
  if (bundledCopy === undefined) {
    throw new Failure("the bundle's copy is damaged", "run `kubeadm-ha bundle check`");
  }
  const mirrorManifest = await skopeo.inspect(target).catch((error: unknown) => {
    // For a repository that does not exist yet, some registries answer with a refusal.
    const kind = error instanceof RegistryFault ? error.kind : undefined;
    if (kind === "missing" || kind === "refused") return undefined;
    throw error;
  });
  if (mirrorManifest !== undefined) {
    if (containsImage(mirrorManifest, digest)) return false;
    await requireNoLostPlatform(skopeo, target, mirrorManifest, bundledCopy);
  }
  const upload = async (): Promise<void> => {
    // An old skopeo compresses the layers, which changes the image's digest. It does not compress them if the target is a digest, or if the
    // registry has the layers already. So an old skopeo pushes twice: first to the digest, and then to the tag.
    const byDigest = { ...target, name: target.name.replace(/:[^:]*$/, `@${digest}`) };
    if (!(await skopeo.preservesDigests())) await skopeo.copy(byDigest, imageDirectory);
    await skopeo.copy(target, imageDirectory);
  };
  await withProgress(`pushing ${source}`, upload());
  if (ociDigestOf(await skopeo.inspect(target)) !== digest) {
    throw new Failure(`${target.host} has another digest than the bundle after the push`, {
      fix: "use skopeo 1.6 or later, and a registry that stores manifests unchanged",
    });
  }
  if (mirrorManifest !== undefined) {
    note(`${target.host}/${target.name} was ${ociDigestOf(mirrorManifest)} before`);
  }
  return true;
}

/** Whether a manifest is that of this very image, or is an index that lists the image. */
function containsImage(manifestText: string, digest: string): boolean {
  if (ociDigestOf(manifestText) === digest) return true;
  const manifest = parseManifest(manifestText);
  return "manifests" in manifest && manifest.manifests.some((entry) => entry.digest === digest);
}

/** Refuses to replace the mirror's image by a copy with fewer platforms, because other clusters may use the mirror. */
async function requireNoLostPlatform(
  skopeo: Skopeo,
  target: Remote,
  mirrorManifest: string,
  bundledCopy: Copy,
): Promise<void> {
  const manifest = parseManifest(mirrorManifest);
  // An index lists its platforms, and a single image has its platform in its configuration.
  const platformFields: unknown[] =
    "manifests" in manifest
      ? manifest.manifests.map((entry) => entry.platform)
      : [JSON.parse(await skopeo.inspect(target, "--config"))];
  const lost = platformsOf(platformFields).filter(
    (platform) => !bundledCopy.platforms.includes(platform),
  );
  if (lost.length === 0) return;
  throw new Failure(
    `${target.host} has another image under this tag, which stays because the bundle's lacks ${lost.join(", ")}`,
    "create the bundle with --architecture amd64 --architecture arm64, or delete the tag in the registry",
  );
}
