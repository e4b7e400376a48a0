import { parseReference } from "../../../shared/downloads/reference";
import type { BundledImage } from "../manifest";

/**
 * The name under which an image of a bundle is pushed to a mirror: its path without the registry, and a tag, as in `library/nginx:latest`.
 * A reference with a digest gets the tag `digest-HEX`, which collides with no real tag and protects the image from garbage collection.
 */
export function nameInMirror(image: Pick<BundledImage, "source" | "digest">): string {
  const { path, tag = "latest", digest } = parseReference(image.source);
  if (digest === undefined) return `${path}:${tag}`;
  // `image.digest` is the digest of the bundled copy. It differs from the reference's digest if only one platform was copied.
  return `${path}:${image.digest.replace("sha256:", "digest-")}`;
}
