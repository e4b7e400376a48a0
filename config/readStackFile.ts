import { existsSync } from "node:fs";
import { join, resolve } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { stackTagsIn } from "./checks/tagProblems";
import { requireNodeVersion } from "./common/nodeVersion";
import type { Tree } from "./common/tree";
import { readLocalFile } from "./sources/readLocalFile";
import { secretKeys, stackFileOf, type StackFile } from "./sources/stackFile";
import { isSourceOf, parseStackText } from "./sources/stackText";
import type { StackTag } from "./sources/yamlTags";

/**
 * Reads the settings of the stack file (`Pulumi.<stack>.yaml`) inside a Pulumi program. The values are those that Pulumi passes to the
 * program, with keys such as `PROJECT:workers`. The file itself is only read for line numbers and mistakes that the values do not show.
 * No other code reads Pulumi's configuration.
 */
export function readStackFile(): StackFile {
  requireNodeVersion();
  const prefix = `${pulumi.getProject()}:`;
  const isOfProject = (key: string): boolean => key.startsWith(prefix);
  const texts = Object.entries(pulumi.runtime.allConfig()).filter(([key]) => isOfProject(key));
  const encrypted = texts.map(([key]) => key).filter(isEncrypted);
  const file = stackFileOf(
    {
      fileName: `Pulumi.${pulumi.getStack()}.yaml`,
      defaultName: pulumi.getStack(),
      encryptedKeys: encrypted.map((key) => key.slice(prefix.length)),
    },
    Object.fromEntries(texts.map(([key, text]) => [key.slice(prefix.length), text])),
  );
  return { ...file, ...textAndTagsOf(file) };
}

/** The `encryptionsalt` of `Pulumi.<stack>.yaml`, which a stack with a passphrase has. */
export function encryptionSaltOfStack(): unknown {
  // The SDK of a plugin does not know the project's directory, but a plugin runs in the program's.
  const root = existsSync(pulumi.getRootDirectory()) ? pulumi.getRootDirectory() : ".";
  return parseStackText(readLocalFile(stackFilePath(root)) ?? "", "")?.top["encryptionsalt"];
}

/**
 * Whether a key's value is encrypted. Pulumi has no public function for that, and each of the two sources here has a gap. The environment
 * variable is missing in an inline program of the Automation API. The private function `isConfigSecret` forgets all keys when a program
 * calls `pulumi.runtime.setConfig`.
 */
function isEncrypted(key: string): boolean {
  const runtime = pulumi.runtime as { isConfigSecret?: (key: string) => boolean };
  const listed = JSON.parse(process.env["PULUMI_CONFIG_SECRET_KEYS"] ?? "[]") as string[];
  return listed.includes(key) || runtime.isConfigSecret?.(key) === true;
}

/**
 * Returns what only the text of `Pulumi.<stack>.yaml` shows: line numbers and YAML tags. Pulumi may have read another file, or added
 * settings from elsewhere, so the text is only returned if it matches the settings that Pulumi has passed.
 */
function textAndTagsOf(file: StackFile): Pick<StackFile, "text" | "tags"> {
  const contents = readLocalFile(stackFilePath()) ?? "";
  const text = parseStackText(contents, pulumi.getProject());
  const tags = stackTagsIn(contents, pulumi.getProject());
  const passed = passedSettingsOf(file);
  if (contents !== "" && text && isSourceOf(text, passed)) return { text, tags };
  // The text does not match, but its tags may still matter. A tag is kept if Pulumi has passed the tagged value at the tag's path.
  const passedValueAt = (path: StackTag["setting"]): unknown =>
    path?.reduce<unknown>((parent, key) => (parent as Tree | undefined)?.[key], passed);
  const wasPassed = ({ setting, value }: StackTag): boolean =>
    value !== undefined && value === passedValueAt(setting);
  return { tags: tags.filter(wasPassed) };
}

/** What Pulumi has passed to the program. Each secret is `null`: the file has it encrypted, so only its presence can be compared. */
function passedSettingsOf(file: StackFile): Tree {
  const secrets = secretKeys.filter((key) => file[key] !== undefined).map((key) => [key, null]);
  return { ...file.values, ...(Object.fromEntries(secrets) as object) };
}

/** Returns the stack file's path. Its extension is that of `Pulumi.yaml` or `Pulumi.yml`, and `stackConfigDir` there sets its directory. */
function stackFilePath(root = pulumi.getRootDirectory()): string {
  const extension =
    [".yaml", ".yml"].find((candidate) => existsSync(join(root, `Pulumi${candidate}`))) ?? ".yaml";
  const project = parseStackText(readLocalFile(join(root, `Pulumi${extension}`)) ?? "", "");
  const directory = project?.top["stackConfigDir"];
  const name = `Pulumi.${pulumi.getStack()}${extension}`;
  return resolve(root, typeof directory === "string" ? directory : "", name);
}
