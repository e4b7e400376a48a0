// Reports unquoted values that begin with `!`. YAML reads that as a tag, and Pulumi silently drops it: `run: ! kubectl get job/backup`
// would arrive as `kubectl get job/backup`.
import type { Objection } from "../common/failure";
import type { Problem } from "../common/problem";
import { settingOf } from "../sources/stackText";
import { droppedTags, quoteAdvice, type DroppedTag, type StackTag } from "../sources/yamlTags";

/** Finds the tags in a stack file's text that Pulumi drops, each with the path of its setting if it is in a setting of this project. */
export function stackTagsIn(text: string, project: string): StackTag[] {
  return droppedTags(text).map((tag) => {
    // The keys ["config", "PROJECT:workers", 0, "name"] give the setting ["workers", 0, "name"].
    const [top, key, ...below] = tag.keys;
    const name = top === "config" && key !== undefined && settingOf(String(key), project);
    return { ...tag, setting: name ? [name, ...below] : undefined };
  });
}

/** Refuses the tags whose loss changes a setting, or may do so through an alias. */
export function tagProblems(tags: readonly StackTag[] = []): Problem[] {
  return tags.filter(reachesSettings).map(({ line, keys, setting }) => ({
    path: settingPathOf(setting ?? keys),
    message: `YAML reads the \`!\` in line ${line} as a tag, and Pulumi drops it; ${quoteAdvice}`,
  }));
}

/** Warns of the other tags, such as those in the keys of another project. */
export function tagWarnings(tags: readonly StackTag[] = []): Objection[] {
  return tags
    .filter((tag) => !reachesSettings(tag))
    .map(({ line }) => ({
      problem: `YAML reads the \`!\` in line ${line} of the stack file as a tag, and Pulumi drops it.`,
      fix: quoteAdvice,
    }));
}

function reachesSettings({ setting, isAnchored }: StackTag): boolean {
  return setting !== undefined || isAnchored;
}

function settingPathOf(keys: DroppedTag["keys"]): string {
  const parts = keys.map((key) => (typeof key === "number" ? `[${key}]` : `.${key}`));
  return parts.join("").replace(/^\./, "");
}
