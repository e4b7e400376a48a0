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
export function registryFiles(all: Registries): RegistryFile[] {
  const { registries, mirror, cas } = all;
  const secret = (path: string, text: string): RegistryFile => ({ path, mode: "0600", text });
  const hostsFile = (folder: string, content: object): RegistryFile =>
    secret(`${folder}/hosts.toml`, `# ${mark}\n${stringify(content)}`);
  const auths = registries
    .filter((entry) => entry.username !== undefined && isAskedAlone(entry, all))
    .map((entry) => [entry.host, { auth: loginOf(entry, all) }] as const);
  const logins = JSON.stringify({ comment: mark, auths: Object.fromEntries(auths) });
  const defaultMirror = { host: hostTables(defaultMirrorApis(mirror.images), all) };
  return [
    ...[...cas].map(([host, pem]): RegistryFile => ({
      path: caPath(host),
      mode: "0644",
      text: `# ${mark}\n${pem}`,
    })),
    ...registries.map(({ host }) => hostsFile(folderOf(host), hostsOf(host, all))),
    ...(coversDefaultMirror(all) ? [hostsFile(folderOf("_default"), defaultMirror)] : []),
    ...(auths.length > 0 ? [secret(kubeletLogins, `${logins}\n`)] : []),
  ];
}

/** The parameter `FILES` of `configure-registries`. */
export function fileLines(files: readonly RegistryFile[]): string {
  return files.map(({ path, mode, text }) => `${path} ${mode} ${base64(text)}`).join("\n");
}

/** The parameter `SERVERS` of `check-registries`: each mirror with TLS, and each registry with a CA or a login. */
export function serverLines(all: Registries): string {
  const { registries, mirror, cas } = all;
  const mirrors = [
    ...registries.flatMap(({ mirrors = [] }) => mirrors.map(apiOf)),
    // Which of its two roots a path has is not known here.
    ...(coversDefaultMirror(all) ? defaultMirrorApis(mirror.images).slice(-1) : []),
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
      entry && !mirrors.includes(api) && isAskedAlone(entry, all) ? "alone" : "mirrors",
      entry?.username === undefined ? "-" : loginOf(entry, all),
      ca === undefined ? "-" : base64(ca),
    ].join(" ");
  });
  return [...new Set(lines)].join("\n");
}

/** containerd offers a login from the kubelet to every host that it asks for the image, so the kubelet only gets those of such entries. */
function isAskedAlone(entry: RegistrySpec, all: Registries): boolean {
  return mirrorApisOf(entry.host, all).every((api) => entryFor(api, all.registries) === entry);
}

function hostsOf(host: string, all: Registries): object {
  const server = originOf(host);
  const mirrors = mirrorApisOf(host, all);
  return {
    server,
    ...accessTo(server, all),
    // containerd 1.6 ignores a file without this table.
    host: hostTables(mirrors.length > 0 ? mirrors : [`${server}/v2`], all),
  };
}

function hostTables(apis: readonly string[], all: Registries): object {
  const common = { capabilities: ["pull", "resolve"], override_path: true };
  return Object.fromEntries(apis.map((api) => [api, { ...common, ...accessTo(api, all) }]));
}

/** containerd sends a header only to the host of its table, and reads it at each pull. Its own logins would need a restart. */
function accessTo(url: string, all: Registries): object {
  const entry = entryFor(url, all.registries);
  return {
    ...(entry?.caFile !== undefined && { ca: caPath(entry.host) }),
    ...(entry?.username !== undefined && {
      header: { Authorization: `Basic ${loginOf(entry, all)}` },
    }),
  };
}

function loginOf({ host, username = "" }: RegistrySpec, { passwords }: Registries): string {
  return base64(`${username}:${passwords[host] ?? ""}`);
}

/** Of the two names for a folder with a port, containerd prefers this one. */
function folderOf(host: string): string {
  return `${registryConfigPath}/${host.replace(/:(\d+)$/, "_$1_")}`;
}

function caPath(host: string): string {
  return `${folderOf(host)}/kubeadm-ha-ca.crt`;
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
