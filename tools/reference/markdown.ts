import { limits } from "../../config/constants/limits";
import { specJsonSchema, type JsonSchema } from "./jsonSchema";
import { keysBelow, type Key } from "./keys";
import { NamedTypes } from "./namedTypes";
import { isNode, code, typeOf } from "./words";

const introduction = `# Configuration

<!-- Written by \`npm run docs:update\` from config/schema/spec.ts and config/schema/. Change the descriptions there. -->

These are all settings of a stack file, \`Pulumi.<stack>.yaml\`. They are below \`config:\`, and \`etcd.hosts\` stands for \`etcd: { hosts: … }\`.
Each has its type and its default in parentheses, and is optional unless it says "required". [examples/](../../examples/) has complete stack files.

Six more keys are secrets, which [\`kubeadm-ha set-secret\`](commands.md#set-secret) adds to the file encrypted. The last four have named entries:

- \`sshPrivateKey\`: the SSH private key
- \`backupCredentials\`: the password and the keys of the [backup repository](#backup)
- \`secretFiles\`: secret [files on the control plane nodes](#kubernetes), such as \`encryption.yaml\`
- \`registryPasswords\`: the passwords of [registries](#registries), by host
- \`chartSecrets\`: [secret values of Helm charts](../configure/addons.md#secret-values)
- \`pki\`: [your own CAs and service account key](../operate/certificates.md#your-own-cas-and-keys), such as \`ca.key\`

\`pulumi config set\` rewrites the whole file: it removes comments, and adds the project's name to all keys. \`kubeadm-ha:etcd\` is
the same as \`etcd\`. Put a value that begins with \`!\` in quotes. With \`--config-file\`, run \`kubeadm-ha validate\` on that file first:
Pulumi does not tell a program its path, so the preview misses some mistakes in it.

## Limits

- Settings and secrets, as JSON: ${limits.settingsBytes / 1024} KiB on Linux, with a warning above ${limits.settingsWarningBytes / 1024} KiB. Above the limit Pulumi fails with "argument list too long".
- Workers: ${limits.workers}, with a warning above ${limits.workersWarning}.
- Levels of objects and lists in a setting: ${limits.nesting}.
- A file that a setting names: ${limits.fileBytes / 1024 ** 2} MiB.
- What the aliases of a YAML file, such as \`*defaults\`, add to it when they are written out: about ${limits.aliasBytes / 1024 ** 2} MiB.

The size of the settings is the first limit that a large cluster meets. It is enough for about 1,800 workers with a name, an address and a
zone, or about 490 that also have \`ssh.hostKey\` and two labels. So keep the host keys of a large cluster in \`ssh.knownHosts\`, and
the settings that workers share in [pools](../operate/nodes.md#pools-of-workers).
`;

/** The text of docs/reference/configuration.md. */
export function configurationMarkdown(): string {
  const { properties = {}, required = [] } = specJsonSchema();
  const page: Page = {
    firstWithKeys: new Map(),
    firstWithSchema: new Map(),
    types: new NamedTypes(),
  };
  const sections = Object.entries(properties).map(([name, schema]) => {
    const top: Key = { path: name, schema, isRequired: required.includes(name), onlyWith: [] };
    const { items } = schema;
    if (items === undefined) return section(top, keysBelow(name, schema), page);
    // The keys of nodes have their own section.
    return section(top, isNode(items) ? [] : keysBelow(`${name}[]`, items), page);
  });
  const host = properties["loadBalancer"]?.oneOf?.[0]?.properties?.["hosts"]?.items;
  const [controlPlane, worker] = ["controlPlanes", "workers"].map((key) => properties[key]?.items);
  if (!host || !controlPlane || !worker) throw new Error("the schema has no hosts");
  const node = {
    ...controlPlane,
    properties: { ...controlPlane.properties, ...worker.properties },
  };
  const hosts = `## Hosts\n\nAn entry of \`loadBalancer.hosts\`, \`formerLoadBalancer.hosts\` or \`etcd.hosts\`. Each machine must have exactly one entry.\n`;
  const nodes = `## Nodes\n\nAn entry of \`controlPlanes\` or \`workers\`. It has the keys of a [host](#hosts) and these:\n`;
  const common = new Set(keysBelow("", host).map(({ path }) => path));
  const ofNodes = keysBelow("", node).filter(({ path }) => !common.has(path));
  return [
    introduction,
    ...sections,
    hosts,
    settingsList(keysBelow("", host), page),
    nodes,
    settingsList(ofNodes, page),
    `## Types\n\nSeveral settings take these kinds of text:\n\n${page.types.list()}`,
  ].join("\n");
}

/** The schema's descriptions of those kinds of text that need no example: names, paths of files, URLs and addresses. */
const evidentTexts =
  /^must be (a DNS label|a Linux user name|a path without|an http:|an IPv4 address)/;

/** What the page has described so far. A later setting refers to it, and does not repeat it. */
interface Page {
  /** The path of the first setting that has each set of inner keys, by the JSON of those keys. */
  readonly firstWithKeys: Map<string, string>;
  /** The path of the first setting that has each description and type, by the JSON of its schema. */
  readonly firstWithSchema: Map<string, string>;
  readonly types: NamedTypes;
}

function section(top: Key, keys: readonly Key[], page: Page): string {
  return [
    `## ${top.path}\n`,
    `${describeSetting(top, page)}\n`,
    ...(keys.length === 0 ? [] : [settingsList(keys, page)]),
  ].join("\n");
}

/** An item for each key. The keys that only some kinds have, such as `kind: haproxy`, follow in lists of their own. */
function settingsList(keys: readonly Key[], page: Page): string {
  const itemsByKinds = new Map<string, string>([["", ""]]);
  const alreadyDescribed: string[] = [];
  for (const key of keys) {
    if (alreadyDescribed.some((prefix) => key.path.startsWith(prefix))) continue;
    const { text, isReference } = describeKey(key, keys, page);
    if (isReference) alreadyDescribed.push(innerPrefix(key));
    const kinds = key.onlyWith.join(" and ");
    itemsByKinds.set(kinds, `${itemsByKinds.get(kinds) ?? ""}- ${text}\n`);
  }
  return [...itemsByKinds]
    .map(([kinds, items]) => (kinds === "" ? items : `Only with ${kinds}:\n\n${items}`))
    .join("\n");
}

/** The text of a key's item. `isReference` says that the text names an earlier setting with the same inner keys. */
function describeKey(
  key: Key,
  keys: readonly Key[],
  page: Page,
): { text: string; isReference: boolean } {
  const { path, schema, isRequired } = key;
  const twin = firstPath(page.firstWithSchema, [schema, isRequired], path);
  if (twin !== path) return { text: `**\`${path}\`**: As \`${twin}\`.`, isReference: true };

  const text = describeSetting(key, page);
  const { properties, required } = schema.items ?? schema;
  const hasInnerItems = keys.some((other) => other.path.startsWith(innerPrefix(key)));
  const first =
    hasInnerItems && properties
      ? firstPath(page.firstWithKeys, [properties, required], path)
      : path;
  if (first === path) return { text, isReference: false };
  return { text: `${text} It has the same keys as \`${first}\`.`, isReference: true };
}

/** The path of the first setting that had this content. That is `path` itself if the content is new. */
function firstPath(paths: Map<string, string>, content: unknown, path: string): string {
  const json = JSON.stringify(content);
  if (!paths.has(json)) paths.set(json, path);
  return paths.get(json) ?? path;
}

/** What the paths of a key's inner keys begin with. */
function innerPrefix({ path, schema }: Key): string {
  return schema.items === undefined ? `${path}.` : `${path}[].`;
}

/** The path, the type in parentheses, the meaning, and the examples. */
function describeSetting(key: Key, page: Page): string {
  const value = describeValue(key, page);
  const label = value === "" ? `**\`${key.path}\`**:` : `**\`${key.path}\`** (${value}):`;
  const examples = examplesOf(key.schema).map((example) => `Example: ${code(example)}.`);
  return [label, describeMeaning(key), ...examples].join(" ");
}

/** The schema's description. That names pages by their paths, for editors, and here the paths become links. */
function describeMeaning({ schema }: Key): string {
  const pagePath = /kubeadm-ha\/docs\/(\w+\/([\w-]+\.md)(?:#[\w-]+)?)/g;
  return (schema.description ?? "").replace(pagePath, "[$2](../$1)");
}

/** Whether the setting is required, its type, and its default. */
function describeValue({ schema, isRequired }: Key, page: Page): string {
  // The keys of an object have their own items, with their types and defaults.
  const isObject = schema.oneOf !== undefined || schema.properties !== undefined;
  const isEmpty = schema.default === undefined || ["`{}`", "`[]`"].includes(code(schema.default));
  const parts: string[] = [];
  if (isRequired) parts.push("**required**");
  if (!isObject) parts.push(typeOf(schema, page.types));
  if (!isRequired && !isEmpty && !schema.properties) parts.push(`default: ${code(schema.default)}`);
  return parts.join("; ");
}

/**
 * The examples that tell more than the type, and than the items of the inner keys or the section on hosts.
 * Editors show all examples, because the schema has them.
 */
function examplesOf(schema: JsonSchema): readonly unknown[] {
  const { type = "", properties, oneOf, patternErrorMessage = "" } = schema.items ?? schema;
  const isEvident =
    ["boolean", "integer"].includes(type) ||
    schema.enum !== undefined ||
    evidentTexts.test(patternErrorMessage);
  const hasInnerKeys = properties !== undefined || oneOf !== undefined;
  if (isEvident || hasInnerKeys) return [];
  // On one line, the text of a whole file is unreadable.
  return (schema.examples ?? []).filter((example) => !JSON.stringify(example).includes("\\n"));
}
