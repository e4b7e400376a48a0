// Validation rules for the sections `registries` and `mirror`.
import type { Problem } from "../../common/problem";
import { comparableHostOf, originOf } from "../../facts/registries";
import type { Settings } from "./rule";

/** Checks that each registry has one entry, so that it is clear which CA and which login it gets. */
export function duplicateRegistryProblems({ registries }: Settings<"registries">): Problem[] {
  // The hosts are normalized, so that two spellings of one registry, such as `example.com:443` and `example.com`, count as duplicates.
  const hosts = registries.map(({ host }) => comparableHostOf(originOf(host)));
  return hosts.flatMap((host, i) => {
    const first = hosts.indexOf(host);
    const message = `is the same registry as registries[${first}]; merge the two entries`;
    return first === i ? [] : [{ path: `registries[${i}].host`, message }];
  });
}

/** Refuses a mirror with an `http:` URL if `registries` has a login for the mirror's host, because a password is never sent without TLS. */
export function plainLoginProblems({
  registries,
  mirror,
}: Settings<"registries" | "mirror">): Problem[] {
  const urls = [
    ...registries.flatMap(({ mirrors = [] }, i) =>
      mirrors.map((url, j) => ({ url, path: `registries[${i}].mirrors[${j}]` })),
    ),
    { url: mirror.images ?? "", path: "mirror.images" },
  ];
  return urls.flatMap(({ url, path }) => {
    const entry = registries.find(
      ({ host }) => comparableHostOf(originOf(host)) === comparableHostOf(url),
    );
    if (!url.startsWith("http:") || entry?.username === undefined) return [];
    const message = `is plain HTTP, over which the login of ${entry.host} is never sent; use https://, or remove that registry's username`;
    return [{ path, message }];
  });
}

/** Checks that `mirror.apt` is either a suite with components or a flat repository without components, as apt requires. */
export function aptProblems({ mirror: { apt } }: Settings<"mirror">): Problem[] {
  if (apt === undefined) return [];
  const { suite, components } = apt;
  const isFlat = suite.endsWith("/");
  const hasComponents = components.length > 0;
  // The two valid cases are a flat repository without components, and a suite with components.
  if (isFlat !== hasComponents) return [];
  const message = isFlat
    ? `must be left out: the suite ${suite} ends with a slash, so the repository is flat and has no components`
    : `is missing; the suite ${suite} needs components, such as main (the suite of a flat repository ends with a slash)`;
  return [{ path: "mirror.apt.components", message }];
}
