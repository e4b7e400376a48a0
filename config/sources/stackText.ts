// Parses the text of `Pulumi.<stack>.yaml` itself. Pulumi only passes values on, so line numbers and mistakes of indentation need the text.
import { DEFAULT_SCHEMA } from "js-yaml";

import { asTree } from "../common/tree";
import { loadYamlDocuments } from "../common/yaml";
import { unknownTags } from "./yamlSchemas";

/** The text of a stack file, for the mistakes that are no longer visible in what Pulumi passes on. */
export interface StackText {
  /** The project's name, which is the prefix of its keys. */
  readonly project: string;
  readonly lines: readonly string[];
  /** The keys in column 0 and their values. */
  readonly top: Readonly<Record<string, unknown>>;
  /** The keys below `config:`, as they are written, and their values. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Whether there is more after a line `---`. Pulumi reads the first YAML document only. */
  readonly hasMoreDocuments: boolean;
}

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
 * Whether Pulumi's settings can have come from this text. A program is not told which file `--config-file` has named.
 *
 * @param passed the project's settings, without its prefix, with objects and lists parsed.
 */
export function isSourceOf(
  { project, top, config }: StackText,
  passed: Readonly<Record<string, unknown>>,
): boolean {
  // A setting can be written several times, with and without the project's prefix. Pulumi passes one of those values.
  const written = new Map<string, unknown[]>();
  for (const [key, value] of Object.entries(config)) {
    const name = settingOf(key, project);
    if (name !== undefined) written.set(name, [...(written.get(name) ?? []), value]);
  }
  // An environment of Pulumi ESC adds settings to those of the file.
  const mayHaveMoreSettings = "environment" in top;
  const areAllPassedWritten = Object.keys(passed).every((name) => written.has(name));
  const areAllWrittenPassed = [...written].every(
    ([name, values]) =>
      name in passed && values.some((value) => matchesPassed(value, passed[name])),
  );
  return areAllWrittenPassed && (areAllPassedWritten || mayHaveMoreSettings);
}

/**
 * Whether a written value can have become the passed value. Among single values, only texts are compared: Pulumi's YAML library reads some
 * numbers, booleans and dates differently.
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
  // Any other single value has no entries, and so passes. The key `secure` holds an encrypted value, which cannot be compared.
  const entries = Object.entries(asTree(written));
  return entries.every(
    ([key, value]) => key === "secure" || matchesPassed(value, asTree(passed)[key]),
  );
}
