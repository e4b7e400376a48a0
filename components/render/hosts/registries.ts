// Builds the files with which nodes pull images for the setting `registries`: a `hosts.toml` for containerd with each registry's mirrors,
// CA and login, and a file with logins for the kubelet. An "API" here is the URL of a registry's `/v2` root.
//
// For example, an entry for registry.example.org:5000 with a CA and a login gives these files:
//   /etc/containerd/certs.d/registry.example.org_5000_/kubeadm-ha-ca.crt
//   /etc/containerd/certs.d/registry.example.org_5000_/hosts.toml
//   /.docker/config.json   (only if the registry has no mirror)
import { stringify } from "smol-toml";

import {
  registryApiOf,
  defaultMirrorApis,
  registryEntryFor,
  comparableHostOf,
  mirrorApisOf,
  originOf,
  type ImageSources,
} from "../../../config/facts/registries";
import type { RegistrySpec } from "../../../config/schema/registries";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";
import { base64 } from "../../text/base64";
import { registryConfigPath } from "../kubernetes/containerd";

/** The settings for registries, with the certificates and passwords that they name. */
export interface Registries extends ImageSources {
  /** The certificates of each `caFile`, by the entry's host. */
  readonly cas: ReadonlyMap<string, string>;
  readonly passwords: RegistryPasswords;
}

/** A file on the nodes. */
export interface RegistryFile {
  readonly path: string;
  readonly mode: "0600" | "0644";
  readonly text: string;
}

/** `scripts/containerd/registry-files.sh` recognizes our files by these words. */
const ownershipMark = "Written by kubeadm-ha for the setting registries.";

/**
 * The kubelet's file with logins. The kubelet would also read /var/lib/kubelet/config.json, but `kubeadm reset` deletes that file before a
 * node joins again.
 */
export const kubeletLogins = "/.docker/config.json";

/**
 * Whether `registries` has a CA or a login for `mirror.images`, the default mirror of all registries. If so, {@link registryFiles} includes
 * that mirror's `hosts.toml`. Otherwise the step `prepare` writes that file.
 */
export function coversDefaultMirror({ registries, mirror }: ImageSources): boolean {
  const entry = registryEntryFor(mirror.images ?? "", registries);
  return entry !== undefined && hasCaOrLogin(entry);
}

function hasCaOrLogin({ caFile, username }: RegistrySpec): boolean {
  return caFile !== undefined || username !== undefined;
}

/** Builds the files with which containerd and the kubelet use the registries. A CA comes before the files that name it. */
export function registryFiles(settings: Registries): RegistryFile[] {
  const { registries, mirror, cas } = settings;
  const files: RegistryFile[] = [];
  for (const [host, pem] of cas) {
    files.push({ path: caPath(host), mode: "0644", text: `# ${ownershipMark}\n${pem}` });
  }
  for (const { host } of registries) files.push(hostsFile(host, hostsToml(host, settings)));
  if (coversDefaultMirror(settings)) {
    const tables = hostTables(defaultMirrorApis(mirror.images), settings);
    // containerd reads the directory `_default` for every registry that has none of its own.
    files.push(hostsFile("_default", { host: tables }));
  }
  return [...files, ...kubeletLoginFiles(settings)];
}

/** Only root can read a `hosts.toml`, because it may have a login. */
function hostsFile(host: string, content: object): RegistryFile {
  const text = `# ${ownershipMark}\n${stringify(content)}`;
  return { path: `${directoryOf(host)}/hosts.toml`, mode: "0600", text };
}

/**
 * Builds the kubelet's file with logins; the list is empty if the kubelet gets no login. A login in `hosts.toml` is not enough, because
 * containerd before 2.1 does not send that header to a registry's token service.
 */
function kubeletLoginFiles(settings: Registries): RegistryFile[] {
  const auths = settings.registries
    .filter((entry) => entry.username !== undefined && isOnlySourceOfItsImages(entry, settings))
    .map((entry) => [entry.host, { auth: encodedLogin(entry, settings) }] as const);
  if (auths.length === 0) return [];
  const json = JSON.stringify({ comment: ownershipMark, auths: Object.fromEntries(auths) });
  return [{ path: kubeletLogins, mode: "0600", text: `${json}\n` }];
}

/** Builds the parameter `FILES` of the step `configure-registries`. */
export function fileLines(files: readonly RegistryFile[]): string {
  return files.map(({ path, mode, text }) => `${path} ${mode} ${base64(text)}`).join("\n");
}

/** Builds the parameter `SERVERS` of the step `check-registries`. It lists each HTTPS mirror, and each registry with a CA or a login. */
export function serverLines(settings: Registries): string {
  const { registries, mirror } = settings;
  const mirrorApis = [
    ...registries.flatMap(({ mirrors = [] }) => mirrors.map(registryApiOf)),
    // `mirror.images: https://host/a` can mean the API https://host/a/v2 or https://host/v2/a. Only the last of the two is tested.
    ...(coversDefaultMirror(settings) ? defaultMirrorApis(mirror.images).slice(-1) : []),
  ].filter((api) => api.startsWith("https:"));
  const isMirror = (entry: RegistrySpec): boolean =>
    mirrorApis.some((api) => registryEntryFor(api, registries) === entry);
  const registryApis = registries
    .filter((entry) => hasCaOrLogin(entry) && !isMirror(entry))
    .map(({ host }) => `${originOf(host)}/v2`);
  const lines = [...mirrorApis, ...registryApis].map((api) =>
    serverLine(api, mirrorApis.includes(api), settings),
  );
  return [...new Set(lines)].join("\n");
}

/**
 * Builds the line "HOST API_ROOT alone|mirrors LOGIN CA". `alone` marks a registry that is the only source of its images, and `mirrors`
 * any other server. The login and the CA are in base64, or "-".
 */
function serverLine(api: string, isMirror: boolean, settings: Registries): string {
  const entry = registryEntryFor(api, settings.registries);
  const host = entry?.host ?? comparableHostOf(api);
  // For example, https://harbor.example.org/v2/library becomes https://harbor.example.org/v2.
  const rootWithoutProject = api.replace(/^(https:\/\/.+?\/v2)\/.*$/, "$1");
  const isAlone = entry !== undefined && !isMirror && isOnlySourceOfItsImages(entry, settings);
  const login = entry?.username === undefined ? "-" : encodedLogin(entry, settings);
  const pem = entry && settings.cas.get(entry.host);
  const ca = pem === undefined ? "-" : base64(pem);
  return [host, rootWithoutProject, isAlone ? "alone" : "mirrors", login, ca].join(" ");
}

/**
 * Whether containerd asks no other host for this registry's images. Only then may the kubelet get the registry's login, because containerd
 * offers a login from the kubelet to every host that it asks.
 */
function isOnlySourceOfItsImages(entry: RegistrySpec, settings: Registries): boolean {
  return mirrorApisOf(entry.host, settings).every(
    (api) => registryEntryFor(api, settings.registries) === entry,
  );
}

/** Builds the content of a registry's `hosts.toml`. containerd tries the `host` tables in their order, and then `server`. */
function hostsToml(host: string, settings: Registries): object {
  const server = originOf(host);
  const mirrors = mirrorApisOf(host, settings);
  return {
    server,
    ...caAndLoginOf(server, settings),
    // containerd 1.6 ignores a file without a `host` table, so a registry without mirrors lists itself.
    host: hostTables(mirrors.length > 0 ? mirrors : [`${server}/v2`], settings),
  };
}

function hostTables(apis: readonly string[], settings: Registries): object {
  // `override_path` tells containerd that the URL is the API's root already, so that it adds no `/v2`.
  const common = { capabilities: ["pull", "resolve"], override_path: true };
  return Object.fromEntries(
    apis.map((api) => [api, { ...common, ...caAndLoginOf(api, settings) }]),
  );
}

/**
 * Returns the keys of `hosts.toml` for a URL's CA and login. The login is an HTTP header, which containerd sends only to this host. The
 * settings for logins in config.toml are not used, because each change would need a restart of containerd, and `ctr` ignores them.
 */
function caAndLoginOf(url: string, settings: Registries): object {
  const entry = registryEntryFor(url, settings.registries);
  return {
    ...(entry?.caFile !== undefined && { ca: caPath(entry.host) }),
    ...(entry?.username !== undefined && {
      header: { Authorization: `Basic ${encodedLogin(entry, settings)}` },
    }),
  };
}

function encodedLogin({ host, username = "" }: RegistrySpec, { passwords }: Registries): string {
  return base64(`${username}:${passwords[host] ?? ""}`);
}

/** containerd accepts two directory names for a host with a port, and prefers this form: `registry_5000_` for `registry:5000`. */
function directoryOf(host: string): string {
  return `${registryConfigPath}/${host.replace(/:(\d+)$/, "_$1_")}`;
}

function caPath(host: string): string {
  return `${directoryOf(host)}/kubeadm-ha-ca.crt`;
}
