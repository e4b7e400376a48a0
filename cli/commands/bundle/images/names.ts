import { parseReference } from "../../../shared/downloads/reference";
import type { BundledImage } from "../manifest";

/**
 * An image's path without its registry, and the tag that it is pushed with, such as `library/nginx:latest`. A reference with a digest
 * gets the tag `digest-HEX`, which collides with no real tag and protects the image from garbage collection.
 */
export function nameInMirror(image: Pick<BundledImage, "source" | "digest">): string {
  const { path, tag = "latest", digest } = parseReference(image.source);
  return `${path}:${digest === undefined ? tag : image.digest.replace("sha256:", "digest-")}`;
}
