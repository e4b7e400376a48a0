import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { isMap, isScalar, parseDocument, stringify } from "yaml";

import { Failure } from "../../../config/failure";
import { without, type Tree } from "../../../config/tree";
import { documentValue, parseYamlValue } from "../../../config/yamlDocument";
import { runPulumi } from "../project/pulumi";

/** Entries of a stack's secrets, such as `pki`: by the secret's name, and then by their own. */
export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>;

/**
 * The text of a stack file with further secrets, which Pulumi has encrypted. The stack must exist. No file of the project changes.
 *
 * @throws Failure
 */
export async function withSecrets(text: string, stack: string, secrets: Secrets): Promise<string> {
  if (Object.keys(secrets).length === 0) return text;
  const document = parseDocument(text);
  const encryption = without(documentValue(document) as Tree, "config");
  const { config = {}, ...used } = await encrypted(encryption, stack, secrets);
  // Pulumi chooses a salt if the file has none.
  for (const [key, value] of Object.entries(used)) if (!document.has(key)) document.set(key, value);
  const written = document.get("config");
  const keys = isMap(written)
    ? written.items.map(({ key }) => (isScalar(key) ? key.value : key))
    : [];
  for (const [key, entries] of Object.entries(config as Record<string, Tree>)) {
    const name = keys.includes(key) ? key : key.slice(key.lastIndexOf(":") + 1);
    if (typeof document.getIn(["config", name, "secure"]) === "string") {
      throw new Failure(
        `the secret ${name} is encrypted as a whole, so no entry can be added; nothing was changed`,
        `save what \`pulumi config get ${name}\` prints, remove the secret, and set each entry with \`pulumi config set --secret --path\``,
      );
    }
    for (const [entry, value] of Object.entries(entries)) {
      document.setIn(["config", name, entry], value);
    }
  }
  return document.toString({ lineWidth: 0 });
}

/** Pulumi gets a file of its own. It would change the layout of the stack file, and leave some of the secrets there after a failure. */
async function encrypted(encryption: Tree, stack: string, secrets: Secrets): Promise<Tree> {
  const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));
  const file = path.join(folder, "secrets.yaml");
  try {
    writeFileSync(file, stringify(encryption));
    const command = ["config", "set", "--secret", "--raw", "--stack", stack, "--config-file", file];
    for (const [name, entries] of Object.entries(secrets)) {
      for (const [entry, value] of Object.entries(entries)) {
        await runPulumi([...command, "--path", `${name}["${entry}"]`], value);
      }
    }
    return parseYamlValue(readFileSync(file, "utf8")) as Tree;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
