// Finds mistakes in the text of `Pulumi.<stack>.yaml` that make Pulumi silently drop a setting, such as a key that is not indented below
// `config:`. kubeadm-ha never gets such a setting, so the schema cannot report it.
import type { Objection } from "../common/failure";
import type { Problem } from "../common/problem";
import { specSchema } from "../schema/spec";
import { invisibleIn, madeVisible, retype, withoutInvisible } from "../sources/invisibleCharacters";
import { secretKeys } from "../sources/stackFile";
import { settingOf, type StackText } from "../sources/stackText";
import { childSchemasOf, schemaKeysOf } from "./schemaTree";

/** The keys directly below `config:` that kubeadm-ha reads. */
const settingNames: readonly string[] = [...Object.keys(specSchema.shape), ...secretKeys];

/** The keys in column 0 that Pulumi reads. It ignores all others without a word. */
const keysOfPulumi = ["config", "secretsprovider", "encryptedkey", "encryptionsalt", "environment"];

/** Reports settings that are in a stack file, but that Pulumi does not pass on, or passes on only by chance. */
export function layoutProblems(text: StackText): Problem[] {
  const afterSeparator = {
    path: "config",
    message: "Pulumi ignores everything after the line `---`; remove that line",
  };
  return [
    ...duplicateProblems(text),
    ...columnZeroProblems(text),
    ...prefixProblems(text),
    ...invisibleKeyProblems(text),
    ...(text.hasMoreDocuments ? [afterSeparator] : []),
  ];
}

/** Warns of each key in column 0 that Pulumi ignores. That need not be an error: it may be a note, or a key of a newer Pulumi. */
export function layoutWarnings(text: StackText): Objection[] {
  return ignoredKeys(text).map((key) => ({
    problem: `Pulumi ignores the key ${madeVisible(key)} (${placeOf(key, text, "top")}), because it is not below \`config:\`.`,
    fix: `indent it if it belongs to a setting; else remove it, or rename it to x-${withoutInvisible(key)}`,
  }));
}

/** Reports a setting that is written in two ways, such as `workers` and `PROJECT:workers`. */
function duplicateProblems(text: StackText): Problem[] {
  return settingNames.flatMap((path) => {
    const keys = Object.keys(text.config).filter((key) => settingOf(key, text.project) === path);
    if (keys.length < 2) return [];
    const places = keys.map((key) => `as ${key} (${placeOf(key, text, "config")})`).join(" and ");
    const message = `is set more than once, ${places}, and Pulumi takes one of them at random in each run; merge them into one`;
    return [{ path, message }];
  });
}

/** Reports the settings of kubeadm-ha that stand in column 0 instead of below `config:`. */
function columnZeroProblems(text: StackText): Problem[] {
  return ignoredKeys(text).flatMap((key) => {
    const path = settingOf(key, text.project) ?? "";
    if (!settingNames.includes(path)) return [];
    const message = `must be indented below \`config:\` (${placeOf(key, text, "top")}); Pulumi ignores it where it is`;
    return [{ path, message }];
  });
}

/** Reports keys such as `kubeadm_ha:protect` and `backup:repository`, which Pulumi takes for keys of another project. */
function prefixProblems(text: StackText): Problem[] {
  const normalized = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, "");
  return Object.keys(text.config).flatMap((key) => {
    const [prefix = "", name] = key.split(":");
    if (name === undefined || prefix === text.project) return [];
    const reason = `Pulumi takes ${key} (${placeOf(key, text, "config")}) for a key of another project`;
    // The prefix is the project's name in another spelling, as in `kubeadm_ha:protect`.
    if (normalized(prefix) === normalized(text.project)) {
      return [{ path: name, message: `${reason}; write ${name} or ${text.project}:${name}` }];
    }
    // Or the prefix is one of our sections, and the name is a key in it, as in `backup:repository`. A section has several schemas if it is
    // a union. Any other key does belong to another project.
    const sectionSchemas = settingNames.includes(prefix) ? childSchemasOf(specSchema, prefix) : [];
    if (!sectionSchemas.some((section) => Object.hasOwn(schemaKeysOf(section) ?? {}, name)))
      return [];
    return [{ path: `${prefix}.${name}`, message: `${reason}; write ${name} below ${prefix}:` }];
  });
}

/**
 * Reports keys that an invisible character, such as a no-break space, hides from kubeadm-ha. YAML does not take it for a space. So a
 * setting that is indented with it is still in column 0. And after a colon, it makes the next word a part of the key, as in `a:b`, which
 * Pulumi takes for a key of another project.
 */
function invisibleKeyProblems(text: StackText): Problem[] {
  const keysOfOtherProjects = Object.keys(text.config).filter(
    (key) => !settingOf(key, text.project),
  );
  return [...ignoredKeys(text), ...keysOfOtherProjects].flatMap((key) => {
    const character = invisibleIn(key);
    // `path` is the setting that the user meant. To get it, remove the character, the project's prefix, and anything after a colon.
    const [path = ""] = withoutInvisible(key).replace(`${text.project}:`, "").trim().split(":");
    if (character === undefined || ![...settingNames, "config"].includes(path)) return [];
    // The line's number is 0 if no line has the key.
    const line = text.lines.findIndex((lineText) => lineText.includes(key)) + 1;
    const place = line === 0 ? "its key" : `line ${line}`;
    return [{ path, message: `Pulumi ignores it, because ${place} has ${character}; ${retype}` }];
  });
}

/**
 * The keys in column 0 that have no effect. A key that begins with `x-` is left out, because that marks it as the user's own. So is a key
 * with a YAML anchor (`key: &name`), because its aliases give it an effect.
 */
function ignoredKeys(text: StackText): string[] {
  const hasAnchor = (key: string): boolean => {
    const index = lineIndexOf(key, text, "top");
    return index !== undefined && /:\s+&\S/.test(text.lines[index] ?? "");
  };
  return Object.keys(text.top).filter(
    (key) => !keysOfPulumi.includes(key) && !key.startsWith("x-") && !hasAnchor(key),
  );
}

/** Where a key is: in column 0, or directly below `config:`. */
type Level = "top" | "config";

/** Says where a key is, for a message. A key that begins no line is taken to be in YAML's flow style, `{ key: value }`. */
function placeOf(key: string, text: StackText, level: Level): string {
  const line = lineIndexOf(key, text, level);
  return line === undefined ? "inside { }" : `line ${line + 1}`;
}

/** The index of the line that begins with a key. Nested sections may have a key of the same name, so the least indented line counts. */
function lineIndexOf(key: string, { lines }: StackText, level: Level): number | undefined {
  const candidates = lines.flatMap((line, index) => {
    // The pattern takes a line apart into its indentation, an optional quote, and the key before the colon.
    const [, indentation, , name] = /^( *)(["']?)([^ \t"']+)\2 *:(?:\s|$)/.exec(line) ?? [];
    const levelOfLine = indentation === "" ? "top" : "config";
    return name === key && levelOfLine === level
      ? [{ index, depth: indentation?.length ?? 0 }]
      : [];
  });
  return candidates.sort((a, b) => a.depth - b.depth)[0]?.index;
}
