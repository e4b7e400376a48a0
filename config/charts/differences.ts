// Explains why two renderings of a chart differ.
import { isDeepStrictEqual } from "node:util";

import type { Archive } from "./archive";
import { titleOf, type ChartDocument, type Rendering } from "./documents";

/** Helm's functions whose result differs each time. */
const generators =
  /\b(rand[A-Z]\w*|uuidv4|now|shuffle|htpasswd|bcrypt|encryptAES|gen(CA|PrivateKey|SelfSignedCert|SignedCert)\w*)\b/;

/** The last parts of the values with which charts usually turn those functions off. */
const usualNames = /pass|secret|key$|token|cert|^ca|^auto|generate|method|^type$|^create$/i;

/** The documents of a rendering that the other one does not have in the same place, by a comparison of their own. */
export function differing(
  one: Rendering,
  other: Rendering,
  read: (document: ChartDocument) => unknown,
): (readonly [ChartDocument, ChartDocument | undefined])[] {
  return (Object.keys(one) as (keyof Rendering)[]).flatMap((part) => {
    const [own, others] = [one[part], other[part]];
    const pairs = own
      .map((document, index) => [document, others[index]] as const)
      .filter(([a, b]) => b === undefined || !isDeepStrictEqual(read(a), read(b)));
    return [...pairs, ...others.slice(own.length).map((more) => [more, undefined] as const)];
  });
}

/**
 * The refusal of a chart whose renderings differ: the objects, their fields, and the values to set. It quotes no value of a field.
 *
 * @returns `undefined` if they are the same.
 */
export function unsteadiness(
  one: Rendering,
  other: Rendering,
  { files }: Archive,
): string | undefined {
  const pairs = differing(one, other, ({ text }) => text);
  if (pairs.length === 0) return undefined;
  const places = pairs.map(([a, b]) => {
    const fields =
      b === undefined ? [] : fieldsThatDiffer(a.objects[0]?.value, b.objects[0]?.value);
    return `${titleOf(a)} (${[a.source, ...firstOf(fields, 3)].join(", ")})`;
  });
  const values = [...new Set(pairs.flatMap(([{ source }]) => decidingValues(source, files)))];
  const which =
    values.length === 0
      ? "`helm show values` lists the values"
      : `look at ${firstOf(values, 8).join(", ")}`;
  return `renders differently each time, so every run would change ${firstOf([...new Set(places)], 3).join(", ")}; set the values that the chart generates, a password or a key as "{{secret.NAME}}", or let the chart use an existing Secret: ${which}`;
}

function fieldsThatDiffer(a: unknown, b: unknown, path = ""): string[] {
  if (isDeepStrictEqual(a, b)) return [];
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return [path];
  const [own, others] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
  return [...new Set([...own.keys(), ...others.keys()])].flatMap((key) =>
    fieldsThatDiffer(own.get(key), others.get(key), path === "" ? key : `${path}.${key}`),
  );
}

/** A guess: the values in a template's lines that generate something, and those of its other values that have a usual name. */
function decidingValues(source: string, files: Archive["files"]): string[] {
  const subcharts = [...source.matchAll(/(?:^|\/)charts\/([^/]+)/g)].map(
    ([, name]) => `${name ?? ""}.`,
  );
  const lines = (files.get(source) ?? "").split("\n");
  const valuesIn = (some: readonly string[]): string[] =>
    [...some.join("\n").matchAll(/\.Values\.([\w.]+)/g)].map(([, name = ""]) => name);
  return [
    ...valuesIn(lines.filter((line) => generators.test(line))),
    ...valuesIn(lines).filter((name) =>
      name
        .split(".")
        .slice(-2)
        .some((part) => usualNames.test(part)),
    ),
  ].map((name) => (name.startsWith("global.") ? name : subcharts.join("") + name));
}

function firstOf(all: readonly string[], count: number): string[] {
  return all.length <= count
    ? [...all]
    : [...all.slice(0, count), `and ${all.length - count} more`];
}
