// Translates the mirrors, CAs and logins of containerd into the settings `registries` and `mirror.images`, for `kubeadm-ha adopt`. A node
// may have them in files below certs.d, or in the older sections `registry.mirrors`, `configs` and `auths` of config.toml.
// The settings apply to all nodes. So a mirror of docker.io only becomes an entry of `registries` if every node has that mirror.
//
// Everything else goes into the report as a finding.
import { X509Certificate } from "node:crypto";
import { isDeepStrictEqual } from "node:util";

import { kubeletLogins } from "../../../../components/render/hosts/registries";
import { registryConfigPath } from "../../../../components/render/kubernetes/containerd";
import { asTree, isTree, listAt, valueAt, type Tree } from "../../../../config/common/tree";
import { comparableHostOf, splitUrl } from "../../../../config/facts/registries";
import { registries as schema } from "../../../../config/schema/registries";
import type { Description, Finding } from "../description";
import { about, loss, findingIfAny, note, obstacle } from "../findings";
import { textAt } from "../record";
import type { Containerd } from "./containerd";
import { anyRegistry, mirrorsAt, mirrorsInFile } from "./hostsFile";
import { filesIn, type Inventory } from "./inventory";
import { leavesOf, leafPathOf, treeOf } from "./leaves";

/** How a node reaches a registry. Only what an entry of the setting `registries` can express is included. */
interface RegistryAccess {
  readonly mirrors?: readonly string[];
  readonly ca?: string;
  readonly username?: string;
  readonly password?: string;
}

/** A file in containerd's directory of registries, or a section of its configuration. */
interface RegistrySource {
  /** The registry's host. `anyRegistry` marks the fallback, which applies to all registries that have no source of their own. */
  readonly registry: string;
  /** The file's path or the section's name, for messages. */
  readonly place: string;
  /**
   * Decides what the takeover does with the source. It keeps a "user-file", and drops a "section" from config.toml. It may remove a
   * "stack-file", which an earlier stack has written.
   */
  readonly kind: "user-file" | "stack-file" | "section";
  /** What the source says; `undefined` if the setting `registries` cannot express it. */
  readonly access: RegistryAccess | undefined;
}

/** Returns the settings for the registries that all nodes reach in the same way, and findings about the other registries. */
export async function describeRegistries(
  nodes: readonly (readonly [Inventory, Containerd])[],
): Promise<Description> {
  const sourcesPerNode = await Promise.all(
    nodes.map(async ([inventory, containerd]) => [
      // The files in /etc/containerd/certs.d only count if containerd is configured to read that directory.
      ...(containerd.readsOurRegistryDirectory ? sourcesInFiles(inventory) : []),
      ...(await sourcesInSections(inventory, containerd)),
    ]),
  );
  const sharedRegistries = commonAccess(sourcesPerNode);
  const hasLogin = [...sharedRegistries.values()].some(({ username }) => username !== undefined);
  const findings = nodes.flatMap(([inventory], i) => {
    const unshared = (sourcesPerNode[i] ?? []).filter(
      ({ registry }) => !sharedRegistries.has(registry),
    );
    return about([inventory.host.name], nodeFindings(inventory, unshared, hasLogin));
  });
  const sharedNames = [...sharedRegistries.keys()].map((registry) =>
    registry === anyRegistry ? "all registries" : registry,
  );
  const rewriteNotes = findingIfAny(sharedNames, (list) =>
    note(`the settings registries and mirror.images write containerd's files for ${list}`),
  );
  // `facts("logins")` lists the files in which the user has given the kubelet logins, such as /var/lib/kubelet/config.json.
  const hasUserLoginFile = nodes.some(([inventory]) => inventory.facts("logins").length > 0);
  const loginLosses = findingIfAny(endangeredLogins(sharedRegistries, hasUserLoginFile), (list) =>
    loss(
      `containerd's login to ${list} moves to the setting registries; beside mirrors or the kubelet's own logins, it may not reach a registry that only takes tokens`,
      'see "Who gets a login" in kubeadm-ha/docs/configure/containerd.md, or give the pods imagePullSecrets',
    ),
  );
  return {
    ...settingsOf(sharedRegistries),
    findings: [...findings, ...rewriteNotes, ...loginLosses],
  };
}

/**
 * Reports what the settings do not take over from one node.
 *
 * @param unshared the node's sources for the registries that get no entry in the stack file.
 * @param hasLogin whether the new settings have any login. If so, the takeover overwrites the file `kubeletLogins` on the node.
 */
function nodeFindings(
  inventory: Inventory,
  unshared: readonly RegistrySource[],
  hasLogin: boolean,
): Finding[] {
  const overwrittenLoginFiles = inventory
    .facts("logins")
    .filter((file) => hasLogin && file === kubeletLogins);
  const places = (kind: RegistrySource["kind"]): string[] =>
    unshared.filter((source) => source.kind === kind).map(({ place }) => place);
  return [
    ...findingIfAny(overwrittenLoginFiles, (file) =>
      obstacle(
        `containerd's login moves to the setting registries, whose logins take the place of your ${file}`,
        "move that file's logins to /var/lib/kubelet/config.json, and remove it",
      ),
    ),
    ...findingIfAny(places("user-file"), (list) =>
      note(`you still manage these files of registries, and a new machine lacks them: ${list}`),
    ),
    ...findingIfAny(places("stack-file"), (list) =>
      loss(
        `an earlier stack has written ${list}, which this one may remove`,
        "add its registries and mirror.images to the stack file before `pulumi up`",
      ),
    ),
    ...findingIfAny(places("section"), (list) =>
      loss(
        `containerd's ${list} ends: it differs between the nodes, or the setting registries cannot say it`,
        `move it to a hosts.toml in ${registryConfigPath}, set registry.config_path, and restart containerd`,
      ),
    ),
  ];
}

/**
 * Returns the registries whose logins may stop working after the takeover. The risk concerns registries such as Docker Hub, which accept
 * only a token and not the password itself. Their logins reach containerd through the kubelet, which fails in two cases:
 *
 * - The registry has a mirror, or is a mirror. A mirror for `anyRegistry` gives every registry a mirror.
 * - The user has a file of logins for the kubelet, which then ignores our file.
 */
function endangeredLogins(
  sharedRegistries: ReadonlyMap<string, RegistryAccess>,
  hasUserLoginFile: boolean,
): string[] {
  const mirrorHosts = [...sharedRegistries.values()].flatMap(({ mirrors = [] }) =>
    mirrors.map(comparableHostOf),
  );
  const isEndangered = (host: string, { mirrors }: RegistryAccess): boolean =>
    hasUserLoginFile ||
    mirrors !== undefined ||
    mirrorHosts.includes(host) ||
    sharedRegistries.has(anyRegistry);
  return [...sharedRegistries].flatMap(([host, access]) =>
    access.username !== undefined && isEndangered(host, access) ? [host] : [],
  );
}

/** Returns the registries that every node reaches in the same way, and that the stack file can express. */
function commonAccess(
  sourcesPerNode: readonly (readonly RegistrySource[])[],
): Map<string, RegistryAccess> {
  const names = new Set(sourcesPerNode.flat().map(({ registry }) => registry));
  const sharedRegistries = new Map<string, RegistryAccess>();
  for (const name of names) {
    const [first, ...others] = sourcesPerNode.map((ofNode) => accessTo(name, ofNode));
    if (first === undefined) continue;
    const isSameEverywhere = others.every((access) => isDeepStrictEqual(access, first));
    if (isSameEverywhere && fitsStackFile(name, first)) sharedRegistries.set(name, first);
  }
  const httpMirrors = [...sharedRegistries.values()]
    .flatMap(({ mirrors = [] }) => mirrors)
    .filter((url) => url.startsWith("http:"));
  for (const [name, { mirrors, username }] of sharedRegistries) {
    // containerd only uses the fallback (`anyRegistry`) for a registry that has no file of its own, and an entry in the stack file creates
    // such a file. So if the fallback has not become a setting, an entry without mirrors would cut the registry off from its mirrors.
    const hidesFallback =
      mirrors === undefined && names.has(anyRegistry) && !sharedRegistries.has(anyRegistry);
    const sendsPasswordOverHttp =
      username !== undefined && httpMirrors.some((url) => comparableHostOf(url) === name);
    if (hidesFallback || sendsPasswordOverHttp) sharedRegistries.delete(name);
  }
  return sharedRegistries;
}

/** Merges what one node's sources say about a registry; `undefined` if there is no source, or one that the settings cannot express. */
function accessTo(
  registry: string,
  sources: readonly RegistrySource[],
): RegistryAccess | undefined {
  const parts = sources
    .filter((source) => source.registry === registry)
    .map(({ access }) => access);
  if (parts.length === 0 || parts.includes(undefined)) return undefined;
  return parts.reduce((all, part) => ({ ...all, ...part }));
}

/** Whether the stack file has a valid way to say how this registry is reached. */
function fitsStackFile(host: string, { mirrors, username, ca }: RegistryAccess): boolean {
  if (host !== anyRegistry) return schema.safeParse([{ host, mirrors, username }]).success;
  // The entry for all registries becomes `mirror.images`, which is a single URL without a login or a CA.
  const [url = "", ...furtherMirrors] = mirrors ?? [];
  const [, path] = splitUrl(url);
  const hasUsualPath = path === "" || path.endsWith("/v2");
  return username === undefined && ca === undefined && furtherMirrors.length === 0 && hasUsualPath;
}

/** Turns the registries into settings. Each CA becomes a file in the project, and the passwords become the secret `registryPasswords`. */
function settingsOf(
  sharedRegistries: ReadonlyMap<string, RegistryAccess>,
): Omit<Description, "findings"> {
  const images = sharedRegistries.get(anyRegistry)?.mirrors?.[0];
  const entries = [...sharedRegistries].filter(([host]) => host !== anyRegistry);
  const caFile = (host: string): string => `${host.replace(":", "-")}-ca.crt`;
  const registries = entries.map(([host, { mirrors, ca, username }]) => ({
    host,
    ...(mirrors && { mirrors }),
    ...(ca !== undefined && { caFile: caFile(host) }),
    ...(username !== undefined && { username }),
  }));
  const passwords = entries.flatMap(([host, { password }]) =>
    password ? [[host, password] as const] : [],
  );
  return {
    settings: { ...(images && { mirror: { images } }), ...(entries.length > 0 && { registries }) },
    files: Object.fromEntries(
      entries.flatMap(([host, { ca }]) => (ca ? [[caFile(host), ca]] : [])),
    ),
    ...(passwords.length > 0 && { secrets: { registryPasswords: Object.fromEntries(passwords) } }),
  };
}

/**
 * Returns a source for each file certs.d/REGISTRY/NAME. Only a hosts.toml can become a setting. Any other file, such as a ca.crt, gets no
 * `access`, which keeps its whole registry out of the settings.
 */
function sourcesInFiles(inventory: Inventory): RegistrySource[] {
  return filesIn(inventory, registryConfigPath).map((place) => {
    const [directory = "", name] = place.split("/").slice(-2);
    // containerd also spells the directory of host:5000 as host_5000_.
    const registry = directory.replace(/_(\d+)_$/, ":$1");
    const text = inventory.files.get(place) ?? "";
    const mirrors = name === "hosts.toml" ? mirrorsInFile(registry, text) : undefined;
    const kind = text.startsWith("# Written by kubeadm-ha") ? "stack-file" : "user-file";
    return { registry, place, kind, access: mirrors && { mirrors } };
  });
}

/** Reads the sections `registry.mirrors`, `configs` and `auths`. Each has one table for each registry. */
async function sourcesInSections(
  inventory: Inventory,
  { registryLeaves }: Containerd,
): Promise<RegistrySource[]> {
  const tree = treeOf(registryLeaves);
  const tables = (section: string): [string, Tree][] => {
    const all = valueAt(tree, `registry.${section}`);
    return Object.entries(asTree(all)).filter((entry): entry is [string, Tree] => isTree(entry[1]));
  };
  const source = (
    section: string,
    key: string,
    access: RegistryAccess | undefined,
  ): RegistrySource => {
    // The key becomes the registry's name as it appears in image names: "https://registry-1.docker.io/" becomes "docker.io".
    const name = key
      .replace(/^https:\/\/|\/$/g, "")
      .replace(/^registry-1\.docker\.io$/, "docker.io");
    const place = `registry.${section}."${key}"`;
    return { registry: name === "*" ? anyRegistry : name, place, kind: "section", access };
  };
  const caFiles = tables("configs").map(([, table]) => textAt(table, "tls.ca_file"));
  // Only absolute paths without `*` are read, because `readFiles` would expand a `*` as a glob pattern.
  const paths = caFiles.filter((path) => /^\/[^*\n]+$/.test(path));
  const files =
    paths.length > 0 ? await inventory.host.readFiles(paths) : new Map<string, string>();
  return [
    ...tables("mirrors").map(([key, table]) => {
      const mirrors = mirrorsAt(listAt(table, "endpoint").map((url) => endpointApi(String(url))));
      return source("mirrors", key, mirrors && { mirrors });
    }),
    ...tables("configs").map(([key, table]) => source("configs", key, configAccess(table, files))),
    ...tables("auths").map(([key, auth]) => source("auths", key, configAccess({ auth }, files))),
  ];
}

/** The API root of an endpoint in `registry.mirrors`. Unlike in a `hosts.toml`, /v2 is only added to a URL without a path. */
function endpointApi(url: string): string {
  const root = url.replace(/\/+$/, "");
  return splitUrl(root)[1] === "" ? `${root}/v2` : root;
}

/** Reads the login and the CA in a table of `registry.configs`; `undefined` if the table has anything that the settings cannot express. */
function configAccess(table: Tree, files: ReadonlyMap<string, string>): RegistryAccess | undefined {
  const known = ["auth.username", "auth.password", "auth.auth", "tls.ca_file"];
  if (!leavesOf(table).every((leaf) => known.includes(leafPathOf(leaf)))) return undefined;
  // `auth.auth` is USER:PASSWORD in base64, and wins over the two separate keys.
  const decoded = Buffer.from(textAt(table, "auth.auth"), "base64").toString();
  const login = /^([^:]*):(.*)$/s.exec(decoded);
  const username = login?.[1] ?? textAt(table, "auth.username");
  const password = login?.[2] ?? textAt(table, "auth.password");
  const caFile = textAt(table, "tls.ca_file");
  const ca = certificatesIn(files.get(caFile) ?? "");
  const isCaUnreadable = caFile !== "" && ca === "";
  const isLoginIncomplete = "auth" in table && !(username && password);
  if (isCaUnreadable || isLoginIncomplete) return undefined;
  return { ...(ca && { ca }), ...(username && { username, password }) };
}

/** Returns only the certificates in a text. A CA's file may also have a key, which must not get into the project. */
function certificatesIn(text: string): string {
  try {
    const found = text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
    return found.map((pem) => new X509Certificate(pem).toString()).join("");
  } catch {
    return "";
  }
}
