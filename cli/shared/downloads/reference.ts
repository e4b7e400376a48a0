// Parses references to container images, such as `quay.io/cilium/cilium:v1.18.0`, and finds the mirror at which nodes look for an image.
import type { ImageSources } from "../../../config/facts/registries";

/** The parts of an image's reference, with the defaults of containerd. */
export interface Reference {
  readonly registry: string;
  /** The path without the registry. Docker Hub's official images are in `library/`. */
  readonly path: string;
  readonly tag: string | undefined;
  /** If there is a digest, containerd ignores the tag. */
  readonly digest: string | undefined;
}

/** Splits a reference into its parts. It accepts any text, even one that fails {@link isReference}. */
export function parseReference(image: string): Reference {
  // The form is [HOST/]NAME[:TAG][@DIGEST]. The first part is only a host if it has a dot or a port, or is `localhost`.
  const [, host = "docker.io", name = "", tag, digest] =
    /^(?:(localhost|[^/]*[.:][^/]*)\/)?([^:@]*)(?::([^@]*))?(?:@(.*))?$/s.exec(image) ?? [];
  const registry = host === "index.docker.io" ? "docker.io" : host;
  const path = registry === "docker.io" && !name.includes("/") ? `library/${name}` : name;
  return { registry, path, tag, digest };
}

/** Whether a text follows the grammar of references, with SHA-256 for a digest. */
export function isReference(image: string): boolean {
  const { registry, path, tag = "latest", digest } = parseReference(image);
  return (
    /^([a-z\d][a-z\d.-]*|\[[\da-f:]+\])(:\d+)?$/i.test(registry) &&
    path.split("/").every((part) => /^[a-z\d]+(([._]|__|-+)[a-z\d]+)*$/.test(part)) &&
    /^\w[\w.-]{0,127}$/.test(tag) &&
    (digest === undefined || /^sha256:[\da-f]{64}$/.test(digest))
  );
}

/** The URL where nodes first look for a registry's images; `undefined` if they ask only the registry itself. */
export function firstMirrorOf(
  registry: string,
  { registries, mirror }: ImageSources,
): string | undefined {
  // If the setting `registries` lists mirrors for this registry, that list counts, even if it is empty. Otherwise `mirror.images` counts.
  return (registries.find(({ host }) => host === registry)?.mirrors ?? [mirror.images])[0];
}

/** Turns a mirror's URL into the prefix of its images' names: `https://mirror.example/v2/project` becomes `mirror.example/project`. */
export function prefixOf(url: string): string {
  return url.replace(/^https?:\/\/|\/v2(?=\/|$)/g, "");
}
