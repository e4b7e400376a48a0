// Reads a stack file without Pulumi and without the stack's passphrase, as `kubeadm-ha validate` must. "Sealed" means that each secret
// is replaced by a placeholder.
import { stackTagsIn } from "../../../config/checks/tagProblems";
import { Failure } from "../../../config/common/failure";
import { isTree } from "../../../config/common/tree";
import {
  sealedValue,
  secretKeys,
  stackFileOf,
  type StackFile,
} from "../../../config/sources/stackFile";
import { parseStackText, settingOf } from "../../../config/sources/stackText";
import type { Project } from "./project";
import { readPulumiYaml } from "./pulumiYaml";

/**
 * Returns a stack file as Pulumi would pass it to the program, with the defaults of Pulumi.yaml, but with its secrets sealed.
 *
 * @param file an absolute path.
 * @param names the file's name for messages, and the cluster's name if the file sets none.
 * @throws Failure if Pulumi could not read the file.
 */
export function sealedStackFile(
  project: Project,
  file: string,
  names: Pick<StackFile, "fileName" | "defaultName">,
): StackFile {
  const { fileName } = names;
  const { text, top } = readPulumiYaml(file, fileName);
  const config = top["config"] ?? {};
  if (!isTree(config)) {
    throw new Failure(`${fileName} has a list or a text below \`config:\``, {
      fix: "write each setting as `key: value`, with a space after the colon",
    });
  }
  // Pulumi reads NAME, PROJECT:NAME and PROJECT:config:NAME, and no other key with colons.
  const malformed = Object.keys(config).find((key) => !/^[^:]*(:config)?(:[^:]*)?$/.test(key));
  if (malformed !== undefined) {
    throw new Failure(`${fileName} has the key ${malformed}, which Pulumi cannot read`, {
      fix: "indent the parts of a setting below each other",
    });
  }
  // The stack file's entries come last, and so replace the defaults of Pulumi.yaml.
  const written = new Map([
    ...projectEntriesOf(defaultsOf(project), project),
    ...projectEntriesOf(config, project),
  ]);
  const encryptedKeys = new Set(
    [...written].filter(([, value]) => hasSecret(value)).map(([key]) => key),
  );
  // Pulumi passes every setting as a text, and a list or a map as JSON.
  const passedValues = [...written].map(([key, value]) => {
    const passed = withSealedSecrets(value) ?? "";
    return [key, typeof passed === "string" ? passed : JSON.stringify(passed)] as const;
  });
  return {
    ...stackFileOf(
      {
        ...names,
        encryptedKeys: [...encryptedKeys],
        // The parsed values no longer show how they were written. These two fields keep that, including the YAML tags that Pulumi drops.
        text: parseStackText(text, project.name),
        tags: stackTagsIn(text, project.name),
      },
      Object.fromEntries(passedValues),
    ),
    // Validation skips the "unread" secrets, whose contents are unknown here. A secret is unread if it is encrypted as a whole. If its
    // entries are encrypted one by one, as in `secretFiles`, their names can still be validated. The exception is `pki`: its checks need
    // the contents, so it is unread if any part is encrypted.
    unreadSecrets: secretKeys.filter((key) =>
      key === "pki" ? encryptedKeys.has(key) : isSecret(written.get(key)),
    ),
  };
}

/** Replaces each secret in a value with the placeholder. Maps get sorted keys, as in the JSON that Pulumi's engine passes to a program. */
function withSealedSecrets(value: unknown): unknown {
  if (isSecret(value)) return sealedValue;
  if (Array.isArray(value)) return value.map(withSealedSecrets);
  if (!isTree(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, withSealedSecrets(value[key])]));
}

/** Whether a value is encrypted, as a whole or in any of its parts. */
function hasSecret(value: unknown): boolean {
  if (isSecret(value)) return true;
  if (Array.isArray(value)) return value.some(hasSecret);
  return isTree(value) && Object.values(value).some(hasSecret);
}

/** Whether a value is encrypted, which Pulumi writes as `{ secure: TEXT }`. */
function isSecret(value: unknown): boolean {
  return isTree(value) && Object.keys(value).length === 1 && typeof value["secure"] === "string";
}

/** Returns the entries of `config` that belong to this project, without the prefix `PROJECT:`. */
function projectEntriesOf(
  config: Project["config"],
  project: Project,
): (readonly [string, unknown])[] {
  return Object.entries(config).flatMap(([key, value]) => {
    const name = settingOf(key, project.name);
    return name === undefined ? [] : [[name, value] as const];
  });
}

/** Returns the defaults in Pulumi.yaml. A setting there is a plain value, or a declaration such as `{ type: string, default: x }`. */
function defaultsOf({ config }: Project): Project["config"] {
  const values = Object.entries(config).map(
    ([key, declaration]) =>
      [
        key,
        isTree(declaration) ? (declaration["default"] ?? declaration["value"]) : declaration,
      ] as const,
  );
  return Object.fromEntries(values.filter(([, value]) => value !== undefined && value !== null));
}
