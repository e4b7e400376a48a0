// Works out at which URLs nodes look for images, from the settings `registries` and `mirror.images`. It also recognizes logins that expire.
// The "root of the API" is the URL to which containerd appends an image's path, such as `https://harbor/v2`.
import type { RegistrySpec } from "../schema/registries";
import type { Spec } from "../schema/spec";

/** The settings that decide where images come from. */
export type ImageSources = Pick<Spec, "registries" | "mirror">;

/** The URL of a registry itself. Docker Hub is `docker.io` in the names of images, but answers at another name. */
export function originOf(host: string): string {
  return `https://${host === "docker.io" ? "registry-1.docker.io" : host}`;
}

/** A URL's scheme and host, and its path, which may be empty. */
export function splitUrl(url: string): readonly [server: string, path: string] {
  const [, server = "", path = ""] = /^(\w+:\/\/[^/]+)(.*)$/.exec(url) ?? [];
  return [server, path];
}

/** A URL's host in a form that can be compared: in lowercase, and without the scheme's default port. */
export function comparableHostOf(url: string): string {
  const [server] = splitUrl(url.toLowerCase());
  const defaultPort = server.startsWith("https:") ? /:443$/ : /:80$/;
  return server.replace(defaultPort, "").replace(/^\w+:\/\//, "");
}

/** Finds the entry of `registries` that has the CA and the login for a URL. A URL with plain HTTP gets no entry, and so no login. */
export function registryEntryFor(
  url: string,
  registries: readonly RegistrySpec[],
): RegistrySpec | undefined {
  if (!url.startsWith("https:")) return undefined;
  return registries.find(({ host }) => comparableHostOf(originOf(host)) === comparableHostOf(url));
}

/** The root of a mirror's API: `https://harbor/hub` gives `https://harbor/v2/hub`. A URL with `v2` in its path is the root already. */
export function registryApiOf(url: string): string {
  const [server, path] = splitUrl(url);
  return /\/v2(\/|$)/.test(path) ? url : `${server}/v2${path}`;
}

/**
 * Returns the roots of the API for `mirror.images`, the default mirror of all registries. The URL `https://host/a` is ambiguous, and gives
 * two roots:
 * - `https://host/a/v2`, if a whole registry is served below /a. This is how containerd reads the URL.
 * - `https://host/v2/a`, if `a` is a prefix of the images' paths.
 */
export function defaultMirrorApis(url: string | undefined): readonly string[] {
  if (url === undefined) return [];
  const asPrefix = registryApiOf(url);
  const isRootAlready = asPrefix === url;
  return isRootAlready ? [url] : [...new Set([`${url}/v2`, asPrefix])];
}

/** Returns the mirrors' API roots that nodes try, in order, before the registry itself. An entry's `mirrors` replace `mirror.images`. */
export function mirrorApisOf(
  host: string,
  { registries, mirror }: ImageSources,
): readonly string[] {
  const mirrors = registries.find((entry) => entry.host === host)?.mirrors;
  return mirrors === undefined
    ? defaultMirrorApis(mirror.images)
    : [...new Set(mirrors.map(registryApiOf))];
}

/** Whether a host is another name of Docker Hub. containerd only looks for the settings of Docker Hub's images under `docker.io`. */
export function isDockerHubAlias(host: string): boolean {
  // The names are registry.docker.io, registry-1.docker.io, index.docker.io, hub.docker.com, registry.hub.docker.com and docker.io:443.
  return /^((registry(-1)?|index)\.docker\.io|(registry\.)?hub\.docker\.com|docker\.io(?=:))(:443)?$/.test(
    host,
  );
}

/** Amazon's registries, such as `123.dkr.ecr.eu-west-1.amazonaws.com` or `public.ecr.aws`. */
const amazonHosts =
  /(^|\.)(dkr[.-])?ecr(-fips|-public)?\.(.+\.(amazonaws\.com(\.cn)?|on\.aws)|aws(\.com)?)(:443)?$/;
// Google and Azure require these fixed usernames when the password is an access token.
const googleTokenUser = "oauth2accesstoken";
const azureTokenUser = "00000000-0000-0000-0000-000000000000";

/** Says when a login's password expires, if the password is a short-lived token of a cloud; `undefined` for any other login. */
export function shortLivedLoginReason({ host, username }: RegistrySpec): string | undefined {
  if (username === undefined) return undefined;
  if (amazonHosts.test(host)) return "a password of Amazon ECR expires after 12 hours";
  if (username === googleTokenUser) return "an access token of Google Cloud expires after one hour";
  if (username === azureTokenUser)
    return "a token of Azure Container Registry expires after three hours";
  return undefined;
}

/** What to do about a {@link shortLivedLoginReason}. */
export const useCredentialProvider =
  "remove the username, and give the kubelets a credential provider (kubeadm-ha/docs/configure/containerd.md#passwords-that-expire)";
