// Puts lists of hosts and differences between settings into words, for the lines of a plan.
import { isTree } from "../../config/common/tree";

/** Joins words: "w1", "w1 and w2", or "w1, w2, w3, w4, w5 and 95 more". @param most how many words of a long list are shown. */
export function formatList(words: readonly string[], most = 5): string {
  // "and 1 more" would be no shorter than the word itself.
  const shown =
    words.length > most + 1 ? [...words.slice(0, most), `${words.length - most} more`] : words;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

/** Names a thing on each host: "the kubelet of w1", or "the kubelets of w1 and w2, one at a time". */
export function ofHosts(noun: string, hosts: readonly string[]): string {
  return `the ${noun}${hosts.length > 1 ? "s" : ""} of ${inTurn(hosts)}`;
}

/** Names the hosts, and how many of them change at a time: "w1, w2 and w3, 2 at a time". */
export function inTurn(hosts: readonly string[], atOnce = 1): string {
  if (hosts.length < 2) return formatList(hosts);
  if (atOnce === 1) return `${formatList(hosts)}, one at a time`;
  return `${formatList(hosts)}, ${atOnce >= hosts.length ? "all at once" : `${atOnce} at a time`}`;
}

/** Returns the words of a list that `others` lacks. Both lists are separated by white space. */
export function wordsNotIn(list = "", others = ""): string[] {
  const known = new Set(others.match(/\S+/g));
  return (list.match(/\S+/g) ?? []).filter((word) => !known.has(word));
}

/** Settings by their paths, such as `evictionHard.memory.available`. */
export type FlatSettings = Readonly<Record<string, string>>;

/** Flattens a tree of settings: `{ a: { b: 1 } }` becomes `{ "a.b": "1" }`. A list becomes one value in JSON. */
export function flattened(value: unknown, path = ""): FlatSettings {
  if (value === undefined || value === null) return {};
  if (!isTree(value)) return { [path]: typeof value === "string" ? value : JSON.stringify(value) };
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) =>
      Object.entries(flattened(inner, path === "" ? key : `${path}.${key}`)),
    ),
  );
}

/** Returns a phrase for each setting that differs, such as `event-ttl 1h → 2h`. If a value may not be printed, only the key is. */
export function differences(before: FlatSettings, after: FlatSettings): string[] {
  return [...new Set([...Object.keys(after), ...Object.keys(before)])].flatMap((key) => {
    const oldValue = before[key];
    const newValue = after[key];
    if (oldValue === newValue) return [];
    if (![oldValue, newValue].every((value) => isShown(key, value))) return [key];
    return [`${key} ${oldValue ?? "default"} → ${newValue ?? "default"}`];
  });
}

/** Whether a value may be printed. A plan gets into pull requests and chats, and people put passwords into arguments and URLs. */
function isShown(key: string, value = "default"): boolean {
  const mayBeSecret = /secret|password|token|auth\b|credential|header|key\b/i.test(key);
  // `@` and `?` are ruled out, because they mark a URL with a login or a query.
  const isShortPlainWord = /^[^\s@?]{1,40}$/.test(value);
  // Of a setting whose name suggests a secret, only these harmless values are printed.
  const isSwitch = ["default", "true", "false"].includes(value);
  return mayBeSecret ? isSwitch : isShortPlainWord;
}

/** Joins up to four differences. Of five or more, it shows three, and counts the rest. */
export function summarizeChanges(changes: readonly string[]): string {
  if (changes.length <= 4) return changes.join(", ");
  return `${changes.slice(0, 3).join(", ")}, and ${changes.length - 3} more`;
}
