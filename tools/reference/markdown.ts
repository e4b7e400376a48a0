import { limits } from "../../config/constants/limits";
import { specJsonSchema } from "./jsonSchema";
import { keysBelow, type Key } from "./keys";
import { isNode, code, typeOf } from "./words";

const introduction = `# Configuration

<!-- Written by \`npm run docs:update\` from config/schema/spec.ts and config/schema/. Change the descriptions there. -->

These are all settings of a stack file, \`Pulumi.<stack>.yaml\`. They are below \`config:\`, and \`etcd.hosts\` stands for \`etcd: { hosts: … }\`.
A setting is optional unless it says "required". [examples/](../../examples/) has complete stack files.

Six more keys are secrets, which Pulumi adds to the file encrypted:

- \`sshPrivateKey\`: the SSH private key. \`kubeadm-ha set-secret sshPrivateKey < FILE\`
- \`backupCredentials\`: the password and the keys of the [backup repository](#backup).
  \`kubeadm-ha set-secret backupCredentials < FILE\`
- \`secretFiles\`: [files on the control plane nodes](#kubernetes) with secrets, such as encryption keys.
  \`kubeadm-ha set-secret secretFiles encryption.yaml < FILE\`
- \`registryPasswords\`: the passwords of [registries](#registries).
  \`kubeadm-ha set-secret registryPasswords harbor.example.com\`
- \`chartSecrets\`: [secret values of Helm charts](../configure/addons.md#secret-values).
  \`kubeadm-ha set-secret chartSecrets NAME\`
- \`pki\`: [your own CAs and service account key](../operate/certificates.md#your-own-cas-and-keys).
  \`kubeadm-ha set-secret pki ca.key < FILE\`

\`pulumi config set\` rewrites the whole file: it removes comments, and adds the project's name to all keys. \`kubeadm-ha:etcd\` is
the same as \`etcd\`, and a file that has both is refused. So is a setting in column 0, and a YAML tag that Pulumi would drop: put a
value that begins with \`!\` in quotes. YAML's own tags, such as \`!!str\`, work. Pulumi does not tell a program the path of
\`--config-file\`: \`pulumi preview\` and \`up\` find these three mistakes only in \`Pulumi.<stack>.yaml\`, \`kubeadm-ha validate\` in any file.

A section that is left empty, such as \`workers:\`, has no entries.

## Limits

- Settings and secrets, as JSON: ${limits.settingsBytes / 1024} KiB on Linux, with a warning above ${limits.settingsWarningBytes / 1024} KiB. Above the limit Pulumi fails with "argument list too long".
- Workers: ${limits.workers}, with a warning above ${limits.workersWarning}.
- Levels of objects and lists in a setting: ${limits.nesting}.
- A file that a setting names: ${limits.fileBytes / 1024 ** 2} MiB.
- What the aliases of a YAML file, such as \`*defaults\`, add to it when they are written out: about ${limits.aliasBytes / 1024 ** 2} MiB.

The size of the settings is the first limit that a large cluster meets. It is enough for about 1,800 workers with a name, an address and a
zone, or about 490 that also have \`ssh.hostKey\` and two labels. So keep the host keys of a large cluster in \`ssh.knownHosts\`, and
the settings that workers share in [pools](../operate/nodes.md#pools-of-workers). A hashed known_hosts file is read fastest
if it has only the cluster's hosts, in the order of the stack file.
`;

/** The text of docs/reference/configuration.md. */
export function configurationMarkdown(): string {
  const { properties = {}, required = [] } = specJsonSchema();
  const described: Described = new Map();
  const sections = Object.entries(properties).map(([name, schema]) => {
    const top: Key = { path: name, schema, isRequired: required.includes(name), onlyWith: [] };
    const { items } = schema;
    if (items === undefined) return section(top, keysBelow(name, schema), described);
    // The keys of nodes have their own section.
    return section(top, isNode(items) ? [] : keysBelow(`${name}[]`, items), described);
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
    table(keysBelow("", host), described),
    nodes,
    table(ofNodes, described),
  ].join("\n");
}

/** The path of the first setting that has each set of inner keys, by the JSON of those keys. */
type Described = Map<string, string>;

function section(top: Key, keys: readonly Key[], described: Described): string {
  const value = valueOf(top);
  return [
    `## ${top.path}\n`,
    `${meaningOf(top)}\n`,
    ...(value === "" ? [] : [`- ${value}\n`]),
    ...(keys.length === 0 ? [] : [table(keys, described)]),
  ].join("\n");
}

/** A row for each key. Inner keys that an earlier setting has too, such as those of a chart, are only referred to. */
function table(keys: readonly Key[], described: Described): string {
  const repeated: string[] = [];
  const rows = keys.flatMap((key) => {
    const { path, schema } = key;
    if (repeated.some((prefix) => path.startsWith(prefix))) return [];
    const { properties, required } = schema.items ?? schema;
    const prefix = schema.items === undefined ? `${path}.` : `${path}[].`;
    if (!keys.some((one) => one.path.startsWith(prefix)) || properties === undefined)
      return row(key, meaningOf(key));
    const inner = JSON.stringify([properties, required]);
    const first = described.get(inner);
    if (first === undefined) {
      described.set(inner, path);
      return row(key, meaningOf(key));
    }
    repeated.push(prefix);
    return row(key, `${meaningOf(key)} It has the same keys as \`${first}\`.`);
  });
  return `<!-- prettier-ignore -->\n| setting | meaning | value |\n| --- | --- | --- |\n${rows.join("\n")}\n`;
}

function row(key: Key, meaning: string): string {
  const cells = [`\`${key.path}\``, meaning, valueOf(key)];
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

function meaningOf({ schema, onlyWith }: Key): string {
  return [schema.description ?? [], ...onlyWith.map((kinds) => `Only with ${kinds}.`)]
    .flat()
    .join(" ");
}

/** The type, the default and the examples, without what is evident. */
function valueOf({ schema, isRequired }: Key): string {
  // The keys of an object, which follow, have their own types and defaults.
  const isObject = schema.oneOf !== undefined || schema.properties !== undefined;
  const isEmpty = schema.default === undefined || ["`{}`", "`[]`"].includes(code(schema.default));
  const needsExample = !["boolean", "integer"].includes(schema.type ?? "") && !schema.enum;
  return [
    ...(isRequired ? ["**required**"] : []),
    ...(isObject ? [] : [typeOf(schema)]),
    ...(isRequired || isEmpty || schema.properties ? [] : [`default: ${code(schema.default)}`]),
    ...(needsExample ? (schema.examples ?? []).map((one) => `example: ${code(one)}`) : []),
  ].join("; ");
}
