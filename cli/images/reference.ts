import type { ImageSources } from "../../config/facts/registries";

/** The parts of an image's reference, with the defaults of containerd. */
export interface Reference {
  readonly registry: string;
  /** Docker Hub's own images are in `library/`. */
  readonly path: string;
  readonly tag: string | undefined;
  /** Beside a digest, a tag means nothing. */
  readonly digest: string | undefined;
}

/** Splits any text, and does not check that it is a reference. */
export function parseReference(image: string): Reference {
  const [, host = "docker.io", name = "", tag, digest] =
    /^(?:(localhost|[^/]*[.:][^/]*)\/)?([^:@]*)(?::([^@]*))?(?:@(.*))?$/s.exec(image) ?? [];
  const registry = host === "index.docker.io" ? "docker.io" : host;
  const path = registry === "docker.io" && !name.includes("/") ? `library/${name}` : name;
  return { registry, path, tag, digest };
}

/** The URL where nodes first look for a registry's images; `undefined` if they ask only the registry itself. */
export function firstMirrorOf(
  registry: string,
  { registries, mirror }: ImageSources,
): string | undefined {
  return (registries.find(({ host }) => host === registry)?.mirrors ?? [mirror.images])[0];
}

/** What comes before the paths of images in a mirror: its host, and perhaps a project. `url` may have the API's `/v2`. */
export function prefixOf(url: string): string {
  return url.replace(/^https?:\/\/|\/v2(?=\/|$)/g, "");
}
