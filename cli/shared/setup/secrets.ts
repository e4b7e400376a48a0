// Adds encrypted secrets to the text of a stack file. Pulumi encrypts them into a temporary file, and this code copies the results into the
// text, which so keeps its comments and its layout. In a stack file, an encrypted value is a map `{ secure: CIPHERTEXT }`.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { isMap, isScalar, parseDocument, stringify, visit, type Document } from "yaml";

import { Failure } from "../../../config/common/failure";
import { without, type Tree } from "../../../config/common/tree";
import { documentValue, parseYamlValue } from "../../../config/common/yamlDocument";
import { settingOf } from "../../../config/sources/stackText";
import { runPulumi } from "../project/pulumi";

/** Secrets that have entries, such as `pki`: by the secret's name, and then by the entry's name. */
export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** Like {@link Secrets}, but a secret may also be a single text, such as `sshPrivateKey`. */
type SecretValues = Readonly<Record<string, string | Secrets[string]>>;

/**
 * Returns the text of a stack file with these secrets added. The stack must exist. No file of the project changes.
 *
 * @throws Failure
 */
export async function withSecrets(
  text: string,
  stack: string,
  secrets: SecretValues,
): Promise<string> {
  if (Object.keys(secrets).length === 0) return text;
  // The YAML schema "failsafe" keeps every value as it is written. The default schema would turn 0644, which is octal to Pulumi, into 644.
  const document = parseDocument(text, { schema: "failsafe" });
  const [error] = document.errors;
  if (error !== undefined) {
    throw new Failure(
      `the stack file cannot be edited because of line ${error.linePos?.[0].line ?? 1}; nothing was changed`,
      "correct what `kubeadm-ha validate` reports, and remove a line `---` after the settings",
    );
  }
  // The top-level keys beside `config` say how the stack's secrets are encrypted, such as `encryptionsalt`.
  const encryption = without(documentValue(document) as Tree, "config");
  const { config = {}, ...usedEncryption } = await encryptWithPulumi(encryption, stack, secrets);
  // If the stack file has no salt, Pulumi has just chosen one. The file needs that salt to decrypt the secrets.
  for (const [key, value] of Object.entries(usedEncryption))
    if (!document.has(key)) document.set(key, value);
  const configNode = document.get("config");
  const writtenKeys = isMap(configNode) ? configNode.items.map(({ key }) => String(key)) : [];
  for (const [key, encrypted] of Object.entries(config as Record<string, Tree>)) {
    // Pulumi has written the key as PROJECT:NAME. If the file has this secret already, its spelling stays, with or without the prefix.
    const [project = "", secret = ""] = key.split(":");
    const writtenName =
      writtenKeys.find((spelling) => settingOf(spelling, project) === secret) ?? secret;
    if (typeof secrets[secret] === "string") {
      setEncrypted(document, ["config", writtenName], encrypted);
      continue;
    }
    requireOpenForEntries(document, writtenKeys, writtenName, secret);
    for (const [entry, value] of Object.entries(encrypted)) {
      setEncrypted(document, ["config", writtenName, entry], value as Tree);
    }
  }
  spellOutNulls(document);
  const edited = document.toString({ lineWidth: 0 });
  return text.includes("\r\n") ? edited.replace(/\r?\n/g, "\r\n") : edited;
}

/**
 * Throws if no entry can be added to a secret.
 *
 * @param writtenKeys the keys directly below `config`. The key `<<` is YAML's merge key.
 * @param name the secret's key as the file spells it, such as `pki` or `PROJECT:pki`.
 * @param secret the secret's name without the project.
 */
function requireOpenForEntries(
  document: Document,
  writtenKeys: readonly string[],
  name: string,
  secret: string,
): void {
  if (!writtenKeys.includes(name) && writtenKeys.includes("<<")) {
    throw new Failure(
      `a new key ${name} could hide the entries that \`<<\` merges into \`config\`; nothing was changed`,
      `move ${name} directly below \`config\`, or add \`${name}: {}\` there if it has no entries yet`,
    );
  }
  if (typeof document.getIn(["config", name, "secure"]) === "string") {
    throw new Failure(
      `the secret ${name} is encrypted as a whole, so no entry can be added; nothing was changed`,
      `save what \`pulumi config get ${name}\` prints, remove the secret, and set each entry with \`kubeadm-ha set-secret ${secret} ENTRY\``,
    );
  }
}

/**
 * Writes `null` for each empty value in braces. Otherwise the YAML library would print `{ a: , b: 1 }` as `{ a:, b: 1 }`, in which Pulumi
 * reads the key `a:`.
 */
function spellOutNulls(document: Document): void {
  visit(document, {
    Map(_, { flow, items }) {
      if (!flow) return;
      for (const { value } of items) {
        if (isScalar(value) && value.type === "PLAIN" && value.value === "") value.value = "null";
      }
    },
  });
}

/**
 * Puts an encrypted value at the path `keys`, such as `["config", "pki", "ca.key"]`. An empty section or a plain text on that path becomes
 * a map, and keeps its comments.
 */
function setEncrypted(document: Document, keys: readonly string[], { secure }: Tree): void {
  for (let depth = 1; depth <= keys.length; depth++) {
    const place = keys.slice(0, depth);
    const node = document.getIn(place, true);
    if (node === undefined || isMap(node)) continue;
    if (!isScalar(node)) {
      throw new Failure(`${place.join(".")} is a list or an alias; nothing was changed`, {
        fix: "write its keys directly below it in the stack file, or remove it",
      });
    }
    const map = document.createNode({});
    map.commentBefore = [node.commentBefore, node.comment].filter(Boolean).join("\n");
    document.setIn(place, map);
  }
  document.setIn([...keys, "secure"], secure);
}

/**
 * Lets Pulumi encrypt the secrets into a temporary file, and returns that file's contents. In the real stack file, Pulumi would change the
 * layout, and could fail with only some secrets set.
 */
async function encryptWithPulumi(
  encryption: Tree,
  stack: string,
  secrets: SecretValues,
): Promise<Tree> {
  const directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));
  const file = path.join(directory, "secrets.yaml");
  try {
    writeFileSync(file, stringify(encryption));
    const command = ["config", "set", "--secret", "--raw", "--stack", stack, "--config-file", file];
    for (const [name, entries] of Object.entries(secrets)) {
      if (typeof entries === "string") {
        await runPulumi([...command, name], entries);
        continue;
      }
      for (const [entry, value] of Object.entries(entries)) {
        await runPulumi([...command, "--path", `${name}["${entry}"]`], value);
      }
    }
    return parseYamlValue(readFileSync(file, "utf8")) as Tree;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
