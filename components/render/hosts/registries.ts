import { stringify } from "smol-toml";

import {
  apiOf,
  defaultMirrorApis,
  entryFor,
  hostOf,
  mirrorApisOf,
  originOf,
  type ImageSources,
} from "../../../config/facts/registries";
import type { RegistrySpec } from "../../../config/schema/registries";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";
import { registryConfigPath } from "../kubernetes/containerd";

/** The settings, with what they name. */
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

/** `scripts/host/registry-files.sh` finds the files by these words. */
const mark = "Written by kubeadm-ha for the setting registries.";

/** The kubelet also reads /var/lib/kubelet/config.json, but `kubeadm reset` deletes that before a node joins again. */
export const kubeletLogins = "/.docker/config.json";

/** Whether `mirror.images` has a CA or a login. Its file is then one of {@link registryFiles}, and not the preparation's. */
export function coversDefaultMirror({ registries, mirror }: ImageSources): boolean {
  const entry = entryFor(mirror.images ?? "", registries);
  return (entry?.caFile ?? entry?.username) !== undefined;
}

/** The files with which containerd and the kubelet use the registries. A CA comes before the files that name it. */
export function registryFiles(settings: Registries): RegistryFile[] {
  const { registries, mirror, cas } = settings;
  const secret = (path: string, text: string): RegistryFile => ({ path, mode: "0600", text });
  const hostsFile = (directory: string, content: object): RegistryFile =>
    secret(`${directory}/hosts.toml`, `# ${mark}\n${stringify(content)}`);
  const auths = registries
    .filter((entry) => entry.username !== undefined && isAskedAlone(entry, settings))
    .map((entry) => [entry.host, { auth: encodedLogin(entry, settings) }] as const);
  const logins = JSON.stringify({ comment: mark, auths: Object.fromEntries(auths) });
  const defaultMirror = { host: hostTables(defaultMirrorApis(mirror.images), settings) };
  return [
    ...[...cas].map(([host, pem]): RegistryFile => ({
      path: caPath(host),
      mode: "0644",
      text: `# ${mark}\n${pem}`,
    })),
    ...registries.map(({ host }) => hostsFile(directoryOf(host), hostsToml(host, settings))),
    ...(coversDefaultMirror(settings) ? [hostsFile(directoryOf("_default"), defaultMirror)] : []),
    ...(auths.length > 0 ? [secret(kubeletLogins, `${logins}\n`)] : []),
  ];
}

/** The parameter `FILES` of `configure-registries`. */
export function fileLines(files: readonly RegistryFile[]): string {
  return files.map(({ path, mode, text }) => `${path} ${mode} ${base64(text)}`).join("\n");
}

/** The parameter `SERVERS` of `check-registries`: each mirror with TLS, and each registry with a CA or a login. */
export function serverLines(settings: Registries): string {
  const { registries, mirror, cas } = settings;
  const mirrors = [
    ...registries.flatMap(({ mirrors = [] }) => mirrors.map(apiOf)),
    // Which of its two roots a path has is not known here.
    ...(coversDefaultMirror(settings) ? defaultMirrorApis(mirror.images).slice(-1) : []),
  ].filter((api) => api.startsWith("https:"));
  const isMirror = (entry: RegistrySpec): boolean =>
    mirrors.some((api) => entryFor(api, registries) === entry);
  const origins = registries
    .filter((entry) => (entry.caFile ?? entry.username) !== undefined && !isMirror(entry))
    .map(({ host }) => `${originOf(host)}/v2`);
  const lines = [...mirrors, ...origins].map((api) => {
    const entry = entryFor(api, registries);
    const ca = entry && cas.get(entry.host);
    return [
      entry?.host ?? hostOf(api),
      api.replace(/^(https:\/\/.+?\/v2)\/.*$/, "$1"),
      entry && !mirrors.includes(api) && isAskedAlone(entry, settings) ? "alone" : "mirrors",
      entry?.username === undefined ? "-" : encodedLogin(entry, settings),
      ca === undefined ? "-" : base64(ca),
    ].join(" ");
  });
  return [...new Set(lines)].join("\n");
}

/** containerd offers a login from the kubelet to every host that it asks for the image, so the kubelet only gets those of such entries. */
function isAskedAlone(entry: RegistrySpec, settings: Registries): boolean {
  return mirrorApisOf(entry.host, settings).every(
    (api) => entryFor(api, settings.registries) === entry,
  );
}

function hostsToml(host: string, settings: Registries): object {
  const server = originOf(host);
  const mirrors = mirrorApisOf(host, settings);
  return {
    server,
    ...accessTo(server, settings),
    // containerd 1.6 ignores a file without this table.
    host: hostTables(mirrors.length > 0 ? mirrors : [`${server}/v2`], settings),
  };
}

function hostTables(apis: readonly string[], settings: Registries): object {
  const common = { capabilities: ["pull", "resolve"], override_path: true };
  return Object.fromEntries(apis.map((api) => [api, { ...common, ...accessTo(api, settings) }]));
}

/** containerd sends a header only to the host of its table, and reads it at each pull. Its own logins would need a restart. */
function accessTo(url: string, settings: Registries): object {
  const entry = entryFor(url, settings.registries);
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

/** Of the two names for a folder with a port, containerd prefers this one. */
function directoryOf(host: string): string {
  return `${registryConfigPath}/${host.replace(/:(\d+)$/, "_$1_")}`;
}

function caPath(host: string): string {
  return `${directoryOf(host)}/kubeadm-ha-ca.crt`;
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
