// Finds the container images in Kubernetes objects, such as an add-on's manifests, so that a mirror or a bundle can be filled with them.
import { isTree, valueAt, type Tree } from "../../../config/common/tree";
import { groupOf, isCustom } from "../../../config/facts/kinds";

/** In a custom resource, only such a text counts as an image. It needs a `/` or a `:`, since a single word is rarely an image. */
const imageReferencePattern =
  /^(?=.*[/:])[a-z0-9][\w.-]*(:\d+)?(\/[a-z0-9][\w.-]*)*(:\w[\w.-]*)?(@sha256:[\da-f]{64})?$/;

/**
 * Searches a value at any depth. Returns the images of containers and of image volumes, and the images that a custom resource names in a
 * field such as `spec.image`.
 *
 * @param isInCustom whether the value is a part of a custom resource. Only the recursive calls set it.
 */
export function imagesIn(value: unknown, isInCustom = false): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => imagesIn(item, isInCustom));
  if (!isTree(value)) return [];
  const isCustomPart = isInCustom || isCustomResource(value);
  const candidates = [...podImageFieldsOf(value), ...(isCustomPart ? customImagesOf(value) : [])];
  // The image `auto` is a placeholder, which Istio's webhook replaces when a pod is created.
  const images = candidates
    .filter((image) => typeof image === "string")
    .filter((image) => image !== "auto");
  // In a custom resource's `metadata`, a label or an annotation called `image` does not count.
  const deeperImages = Object.entries(value).flatMap(([key, inner]) =>
    imagesIn(inner, isCustomPart && key !== "metadata"),
  );
  return [...images, ...deeperImages];
}

/** Returns the image field of each container and volume, if the value is a pod's spec. A missing field is `undefined`. */
function podImageFieldsOf({ initContainers, containers, volumes }: Tree): unknown[] {
  return [
    ...[initContainers, containers].flat().map((container) => valueAt(container, "image")),
    ...[volumes].flat().map((volume) => valueAt(volume, "image.reference")),
  ];
}

/** Returns the images in the fields called `image`, `imageName` or `imageRef`, also with a prefix, as in `sidecarImage`. */
function customImagesOf(fields: Tree): unknown[] {
  return Object.entries(fields)
    .filter(([key]) => /(^i|I)mage(Name|Ref)?$/.test(key))
    .map(([, field]) => (isTree(field) ? joinedReference(field) : field))
    .filter((field) => typeof field === "string" && imageReferencePattern.test(field));
}

function isCustomResource({ apiVersion, kind }: Tree): boolean {
  if (typeof apiVersion !== "string" || typeof kind !== "string") return false;
  return isCustom({ kind, group: groupOf(apiVersion) });
}

/** Joins `{ registry, repository, tag }`, as some charts and operators write an image. Without a tag or a digest, there is no result. */
function joinedReference({
  registry,
  repository,
  tag,
  digest,
  useDigest,
}: Tree): string | undefined {
  if (typeof repository !== "string") return undefined;
  let version = "";
  // YAML reads a tag such as 16 as a number.
  if (typeof tag === "number" || (typeof tag === "string" && tag !== "")) version = `:${tag}`;
  const hasDigest = typeof digest === "string" && digest.startsWith("sha256:");
  // Some charts switch the digest off with `useDigest: false`, and a tag may have a digest already.
  if (hasDigest && useDigest !== false && !version.includes("@")) version += `@${digest}`;
  if (version === "") return undefined;
  const prefix = typeof registry === "string" && registry !== "" ? `${registry}/` : "";
  return prefix + repository + version;
}
