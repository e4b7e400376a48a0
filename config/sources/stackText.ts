// Parses the text of the stack file, `Pulumi.<stack>.yaml`. Pulumi gives a program only the values of its settings. Error messages also
// need the text, to name line numbers and to find mistakes of indentation.
import { DEFAULT_SCHEMA } from "js-yaml";

import { asTree } from "../common/tree";
import { loadYamlDocuments } from "../common/yaml";
import { unknownTags } from "./yamlSchemas";

/** The text of a stack file, for the mistakes that are no longer visible in what Pulumi passes on. */
export interface StackText {
  /** The project's name, which is the prefix of its keys. */
  readonly project: string;
  readonly lines: readonly string[];
  /** The file's top-level keys, such as `config`, and their values. */
  readonly top: Readonly<Record<string, unknown>>;
  /** The keys below `config:`, as they are written, and their values. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Whether there is more after a line `---`. Pulumi reads the first YAML document only. */
  readonly hasMoreDocuments: boolean;
}

/** A YAML schema that drops unknown tags such as `!foo`, as Pulumi's parser does, instead of failing. */
const schema = DEFAULT_SCHEMA.extend({ explicit: [...unknownTags] });

/** Parses a stack file. @returns `undefined` if our parser refuses the text. That is no error, because Pulumi has accepted it. */
export function parseStackText(text: string, project: string): StackText | undefined {
  try {
    const [first, ...more] = loadYamlDocuments(text, { schema });
    const top = asTree(first);
    return {
      project,
      lines: text.split(/\r\n?|\n/),
      top,
      config: asTree(top["config"]),
      hasMoreDocuments: more.some((document) => document !== null && document !== undefined),
    };
  } catch {
    return undefined;
  }
}

/** The setting that a key means: `name`, `PROJECT:name` and `PROJECT:config:name` give `name`. Another project's key gives `undefined`. */
export function settingOf(key: string, project: string): string | undefined {
  const prefix =
    [`${project}:config:`, `${project}:`].find((candidate) => key.startsWith(candidate)) ?? "";
  const name = key.slice(prefix.length);
  return name.includes(":") ? undefined : name;
}

/**
 * Whether the settings that Pulumi has passed to the program can have come from this text. They may come from another file, because
 * `--config-file` can name any file, and the program is not told.
 *
 * @param passed the settings from Pulumi. Their names lack the prefix `PROJECT:`, and their objects and lists are parsed.
 */
export function isSourceOf(
  { project, top, config }: StackText,
  passed: Readonly<Record<string, unknown>>,
): boolean {
  // A setting can be written several times, with and without the project's prefix. Pulumi passes one of those values.
  const written = new Map<string, unknown[]>();
  for (const [key, value] of Object.entries(config)) {
    const name = settingOf(key, project);
    if (name !== undefined) written.getOrInsert(name, []).push(value);
  }
  // The key `environment` imports settings from Pulumi ESC, Pulumi's service for shared configuration. Those are not in the file.
  const mayHaveMoreSettings = "environment" in top;
  const areAllPassedWritten = Object.keys(passed).every((name) => written.has(name));
  const areAllWrittenPassed = [...written].every(
    ([name, values]) =>
      name in passed && values.some((value) => matchesPassed(value, passed[name])),
  );
  return areAllWrittenPassed && (areAllPassedWritten || mayHaveMoreSettings);
}

/**
 * Whether a value in the file can have become the value that Pulumi has passed. Lists and maps are compared entry by entry. Two scalars are
 * only compared if both are texts, because Pulumi's YAML library reads some numbers, booleans and dates differently from ours.
 */
function matchesPassed(written: unknown, passed: unknown): boolean {
  if (Array.isArray(written)) {
    return (
      Array.isArray(passed) &&
      passed.length === written.length &&
      written.every((entry, i) => matchesPassed(entry, passed[i]))
    );
  }
  if (typeof written === "string") return typeof passed !== "string" || written === passed;
  // For any other scalar, `asTree` gives an empty map, which matches. The key `secure` holds an encrypted value, which cannot be compared.
  const entries = Object.entries(asTree(written));
  return entries.every(
    ([key, value]) => key === "secure" || matchesPassed(value, asTree(passed)[key]),
  );
}
