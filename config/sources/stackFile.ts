// The stack file (`Pulumi.<stack>.yaml`) as raw input: its keys below `config:`, divided into settings and secrets, and not yet validated.
import { jsonIn } from "../common/json";
import type { StackText } from "./stackText";
import type { StackTag } from "./yamlTags";

/** The keys below `config:` that are secrets, and not part of the settings' schema. */
export const secretKeys = [
  "sshPrivateKey",
  "backupCredentials",
  "secretFiles",
  "registryPasswords",
  "chartSecrets",
  "pki",
] as const;

/** One of {@link secretKeys}. */
export type SecretKey = (typeof secretKeys)[number];

/** The text that stands in for an encrypted value when a stack file is read without Pulumi, and so cannot be decrypted. */
export const sealedValue = "[secret]";

/** A stack file before validation. */
export interface StackFile {
  /** The file's name, for messages. */
  readonly fileName: string;
  /** The cluster's name if the file does not set one. */
  readonly defaultName: string;
  /** The settings below `config:` that belong to this project. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The secret `sshPrivateKey`, decrypted. */
  readonly sshPrivateKey?: string | undefined;
  /** The secret `backupCredentials`, decrypted. */
  readonly backupCredentials?: string | undefined;
  /** The secret `secretFiles`, decrypted. */
  readonly secretFiles?: string | undefined;
  /** The secret `registryPasswords`, decrypted. */
  readonly registryPasswords?: string | undefined;
  /** The secret `chartSecrets`, decrypted. */
  readonly chartSecrets?: string | undefined;
  /** The secret `pki`, decrypted. */
  readonly pki?: string | undefined;
  /** The secrets that are set, but whose values are not known, as without the passphrase or in a preview. They are not validated. */
  readonly unreadSecrets?: readonly SecretKey[];
  /** The keys whose value is encrypted, or contains an encrypted value. */
  readonly encryptedKeys: readonly string[];
  /** The file's YAML source, if it is known. A program's arguments, for example, have none. */
  readonly text?: StackText | undefined;
  /** The YAML tags in the file that Pulumi has silently dropped. A tag is the first word of an unquoted value that begins with `!`. */
  readonly tags?: readonly StackTag[] | undefined;
  /** The size of the settings and secrets in JSON, without the project's name before each key. sizeProblems.ts checks it. */
  readonly bytes?: number;
}

/**
 * Builds a StackFile from the texts that Pulumi passes to a program.
 *
 * @param texts the value of each key below `config:` that belongs to this project. Secrets are decrypted.
 */
export function stackFileOf(
  file: Pick<StackFile, "fileName" | "defaultName" | "encryptedKeys" | "text" | "tags">,
  texts: Readonly<Record<string, string>>,
): StackFile {
  const { secrets, settings } = splitSecrets(texts);
  const values = Object.fromEntries(
    Object.entries(settings).map(([key, text]) => [key, parseValue(text)]),
  );
  const bytes = Buffer.byteLength(JSON.stringify(texts));
  return { ...file, values, ...secrets, bytes };
}

/** Divides the keys below `config:`, or a component's arguments, into the {@link secretKeys} and the settings. */
export function splitSecrets<T>(all: Readonly<Record<string, T>>): {
  readonly secrets: Partial<Record<SecretKey, T>>;
  readonly settings: Record<string, T>;
} {
  const isSecret = ([key]: [string, T]): boolean =>
    secretKeys.some((secretKey) => secretKey === key);
  const entries = Object.entries(all);
  return {
    secrets: Object.fromEntries(entries.filter(isSecret)),
    settings: Object.fromEntries(entries.filter((entry) => !isSecret(entry))),
  };
}

/** Parses one value. Pulumi passes objects, lists and booleans as JSON, and other values as plain text. A number like 1.30 stays a text. */
function parseValue(text: string): unknown {
  const value = jsonIn(text);
  return value === undefined || typeof value === "number" ? text : value;
}
