import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

/** The tables with a line for each release, or for each minor version. */
const tables = ["config/constants/knownMinors.ts", "config/facts/kubeadmImages.ts"];

/** The generated tables, whose entries end with the first and the last minor version that have a key. */
const generated = ["config/schema/fragments/keys.json", "config/schema/fragments/names.json"];

/**
 * Makes a copy of the sources forget the minor versions of Kubernetes above `highest`, like a kubeadm-ha from before their release.
 *
 * @throws if a file has nothing to forget, which means that its form has changed.
 */
export function lowerKnownMinors(folder: string, highest: number): void {
  const rewrite = (file: string, change: (text: string) => string): void => {
    const text = readFileSync(path.join(folder, file), "utf8");
    if (change(text) === text) throw new Error(`${file} has nothing above 1.${highest}`);
    writeFileSync(path.join(folder, file), change(text));
  };
  const withoutLater = (entry: string, minor: string): string =>
    Number(minor) > highest ? "" : entry;
  for (const file of tables) {
    rewrite(file, (text) =>
      text.replace(/^ {2}(?:\[|\{\s+\w+: )"1\.(\d+)\.[^]*?[\]}],\n/gm, withoutLater),
    );
  }
  const lowered = (_: string, value: unknown): unknown => {
    const [, type, first, last] = /^(.*?)(\d+) (\d+)$/.exec(String(value)) ?? [];
    if (first === undefined) return value;
    if (Number(first) > highest) return undefined;
    return `${type}${first} ${Math.min(Number(last), highest)}`;
  };
  for (const file of generated) rewrite(file, (text) => JSON.stringify(JSON.parse(text, lowered)));
}
