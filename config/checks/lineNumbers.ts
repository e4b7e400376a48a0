import { isMap, isNode, isSeq, LineCounter, parseDocument } from "yaml";

import { settingOf, type StackText } from "../sources/stackText";

/**
 * Finds the lines of settings in a stack file, for error messages. A setting that is missing, or comes from an alias, gets the line of
 * the nearest section around it.
 *
 * @returns a function from a problem's path to its line, which is `undefined` if the file has no such section.
 */
export function lineFinder({ lines, project }: StackText): (path: string) => number | undefined {
  const lineCounter = new LineCounter();
  const config = parseDocument(lines.join("\n"), { lineCounter, uniqueKeys: false }).get("config");
  const lineByPath = new Map<string, number>();
  // Records the line of `start`, which is a key or a list's item, and then the lines of everything in its value.
  const record = (path: string, start: unknown, value: unknown): void => {
    if (isNode(start) && start.range)
      lineByPath.set(path, lineCounter.linePos(start.range[0]).line);
    if (isSeq(value)) value.items.forEach((item, i) => record(`${path}[${i}]`, item, item));
    if (isMap(value))
      for (const pair of value.items) record(`${path}.${String(pair.key)}`, pair.key, pair.value);
  };
  for (const { key, value } of isMap(config) ? config.items : []) {
    const setting = settingOf(String(key), project);
    if (setting !== undefined) record(setting, key, value);
  }
  return (path) => {
    // `labels["a"]` is recorded as `labels.a`. The path then loses its last part until it is known: `workers[1].zone`, `workers[1]`, ...
    let rest = path.replace(/\["(.*?)"\]/g, ".$1");
    while (rest !== "" && !lineByPath.has(rest))
      rest = rest.slice(0, Math.max(0, rest.lastIndexOf("."), rest.lastIndexOf("[")));
    return lineByPath.get(rest);
  };
}
