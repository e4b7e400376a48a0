// Translates the mirrors, CAs and logins of containerd into the settings `registries` and `mirror.images`, for `kubeadm-ha adopt`. A node
// may have them in files below certs.d, or in the older sections `registry.mirrors`, `configs` and `auths` of config.toml.
// For example, a mirror of docker.io that every node has becomes an entry of `registries`. If one node lacks it, it is only reported.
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

/** How a node reaches a registry, as far as `registries` can say it. */
interface RegistryAccess {
  readonly mirrors?: readonly string[];
  readonly ca?: string;
  readonly username?: string;
  readonly password?: string;
}

/** A file in containerd's directory of registries, or a section of its configuration. */
interface RegistrySource {
  /** The registry's host, or `anyRegistry` for the source that applies to all registries without one of their own. */
  readonly registry: string;
  /** The file's path or the section's name, for messages. */
  readonly place: string;
  /** A user's file stays. The first `pulumi up` ends a section, and may remove a file that an earlier stack has written. */
  readonly kind: "user-file" | "stack-file" | "section";
  /** What the source says; `undefined` if the setting `registries` cannot express it. */
  readonly access: RegistryAccess | undefined;
}

/** Describes the registries that all nodes reach in the same way, because the settings hold for all nodes. The others are reported. */
export async function describeRegistries(
  nodes: readonly (readonly [Inventory, Containerd])[],
): Promise<Description> {
  const sourcesPerNode = await Promise.all(
    nodes.map(async ([inventory, containerd]) => [
      // Files in our directory only count if containerd reads that directory now.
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
  const moved = [...sharedRegistries.keys()].map((registry) =>
    registry === anyRegistry ? "all registries" : registry,
  );
  const rewritten = findingIfAny(moved, (list) =>
    note(`the settings registries and mirror.images write containerd's files for ${list}`),
  );
  // The facts "logins" are the paths of the user's own files with logins for the kubelet, such as /var/lib/kubelet/config.json.
  const hasUserLoginFile = nodes.some(([inventory]) => inventory.facts("logins").length > 0);
  const loginLosses = findingIfAny(endangeredLogins(sharedRegistries, hasUserLoginFile), (list) =>
    loss(
      `containerd's login to ${list} moves to the setting registries; beside mirrors or the kubelet's own logins, it may not reach a registry that only takes tokens`,
      'see "Who gets a login" in kubeadm-ha/docs/configure/containerd.md, or give the pods imagePullSecrets',
    ),
  );
  return {
    ...settingsOf(sharedRegistries),
    findings: [...findings, ...rewritten, ...loginLosses],
  };
}

/**
 * Reports what the settings do not take over from one node.
 *
 * @param unshared the node's sources for the registries that get no entry.
 * @param hasLogin whether the settings have a login, so that `pulumi up` writes the kubelet's file of logins.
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
 * The registries whose logins may stop working if they only take tokens, as Docker Hub does. A login is at risk if its registry has a
 * mirror or is a mirror. All logins are at risk if the user has an own file of logins, because the kubelet then ignores our file.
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
    // The user's file for all registries stays, and a file of ours for this registry would hide it.
    const hidesUsersFile =
      mirrors === undefined && names.has(anyRegistry) && !sharedRegistries.has(anyRegistry);
    const sendsPasswordOverHttp =
      username !== undefined && httpMirrors.some((url) => comparableHostOf(url) === name);
    if (hidesUsersFile || sendsPasswordOverHttp) sharedRegistries.delete(name);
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

function fitsStackFile(host: string, { mirrors, username, ca }: RegistryAccess): boolean {
  if (host !== anyRegistry) return schema.safeParse([{ host, mirrors, username }]).success;
  // The entry for all registries becomes `mirror.images`, which is a single URL without a login or a CA.
  const [url = "", ...furtherMirrors] = mirrors ?? [];
  const [, path] = splitUrl(url);
  const hasUsualPath = path === "" || path.endsWith("/v2");
  return username === undefined && ca === undefined && furtherMirrors.length === 0 && hasUsualPath;
}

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

/** Reads the files certs.d/REGISTRY/NAME. Only a hosts.toml can become a setting, so a registry with any other file gets no entry. */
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
    // A table's key may be a URL, Docker Hub's real host, or "*". It becomes the name that images have.
    const name = key
      .replace(/^https:\/\/|\/$/g, "")
      .replace(/^registry-1\.docker\.io$/, "docker.io");
    const place = `registry.${section}."${key}"`;
    return { registry: name === "*" ? anyRegistry : name, place, kind: "section", access };
  };
  const caFiles = tables("configs").map(([, table]) => textAt(table, "tls.ca_file"));
  // `readFiles` would take a path with `*` for a pattern.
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
