import { limits } from "../../config/facts/limits";
import { specJsonSchema, type JsonSchema } from "./jsonSchema";
import { keysBelow, type Key } from "./keys";
import { isNode, code, typeOf } from "./words";

const introduction = `# Configuration

<!-- Written by \`npm run docs:update\` from config/schema/spec.ts and config/schema/. Change the descriptions there. -->

All settings of a stack file, \`Pulumi.<stack>.yaml\`. They are below \`config:\`. For example, \`etcd.hosts\` is:

\`\`\`yaml
config:
  etcd:
    hosts: […]
\`\`\`

[examples/](../../examples/) has complete stack files. \`pulumi preview\` validates the file and reports all mistakes at once.
Editors that support JSON Schema can complete and check the settings with [stack-file.schema.json](../stack-file.schema.json).

Six more keys are secrets, which Pulumi adds to the file encrypted:

- \`sshPrivateKey\`: the SSH private key. \`pulumi config set --secret sshPrivateKey < FILE\`
- \`backupCredentials\`: the password and the keys of the [backup repository](#backup).
  \`pulumi config set --secret backupCredentials < FILE\`
- \`secretFiles\`: [files on the control planes](#kubernetesfiles) with secrets, such as encryption keys.
  \`pulumi config set --secret --path 'secretFiles["encryption.yaml"]' < FILE\`
- \`registryPasswords\`: the passwords of [registries](#registries).
  \`pulumi config set --secret --path 'registryPasswords["harbor.example.com"]'\`
- \`chartSecrets\`: [secret values of Helm charts](../configure/charts.md#secret-values).
  \`pulumi config set --secret --path 'chartSecrets["NAME"]'\`
- \`pki\`: [your own CAs and service account key](../configure/own-keys.md).
  \`pulumi config set --secret --path 'pki["ca.key"]' < FILE\`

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
the settings that workers share in [pools](../configure/pools.md). A hashed known_hosts file is read fastest
if it has only the cluster's hosts, in the order of the stack file.
`;

/** The text of docs/reference/configuration.md. */
export function configurationMarkdown(): string {
  const { properties = {}, required = [] } = specJsonSchema();
  const sections = Object.entries(properties).map(([name, schema]) => {
    const top: Key = { path: name, schema, isRequired: required.includes(name), onlyWith: [] };
    const { items } = schema;
    if (items === undefined) return section(name, top, keysBelow(name, schema));
    // The keys of nodes have their own section.
    return section(name, top, isNode(items) ? [] : keysBelow(`${name}[]`, items));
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
  return [
    introduction,
    ...sections,
    hosts,
    ...keysBelow("", host).map(entry),
    nodes,
    ...keysBelow("", node)
      .filter(({ path }) => !common.has(path))
      .map(entry),
  ].join("\n");
}

function section(name: string, top: Key, keys: readonly Key[]): string {
  return [`## ${name}\n`, body(top), ...keys.map(entry)].join("\n");
}

function entry(key: Key): string {
  return `### ${key.path}\n\n${body(key)}`;
}

function body({ schema, isRequired, onlyWith }: Key): string {
  return [
    ...(schema.description === undefined ? [] : [schema.description, ""]),
    `- type: ${kindOf(schema)}`,
    ...onlyWith.map((kinds) => `- only with ${kinds}`),
    ...defaultOf(schema, isRequired),
    ...(schema.examples ?? []).map((example) => `- example: ${code(example)}`),
    "",
  ].join("\n");
}

function kindOf(schema: JsonSchema): string {
  return schema.oneOf === undefined ? typeOf(schema) : "object";
}

function defaultOf(schema: JsonSchema, isRequired: boolean): string[] {
  if (isRequired) return ["- required"];
  // The keys of an object, which follow, have their own defaults.
  if (schema.default === undefined || schema.properties !== undefined) return ["- optional"];
  return [`- default: ${code(schema.default)}`];
}
