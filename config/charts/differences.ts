// Compares two renderings of a chart.
import { isDeepStrictEqual } from "node:util";

import type { ManifestObject } from "../sources/manifest";
import { isFromCrds, type ChartDocument, type Rendering } from "./documents";

/** What one rendering does to an object of another. It quotes no value of a field. */
export interface Change {
  readonly verb: "add" | "change" | "leave out";
  /** Such as `the Secret login`. */
  readonly title: string;
  readonly source: string;
  /** The paths of the fields that differ. */
  readonly fields: readonly string[];
}

/** The documents of a rendering that the other one does not have in the same place, by a comparison of their own. */
export function differing(
  one: Rendering,
  other: Rendering,
  read: (document: ChartDocument) => unknown,
): (readonly [ChartDocument, ChartDocument | undefined])[] {
  return (Object.keys(one) as (keyof Rendering)[]).flatMap((part) => {
    const own = one[part];
    const others = other[part];
    const pairs = own
      .map((document, index) => [document, others[index]] as const)
      .filter(([a, b]) => b === undefined || !isDeepStrictEqual(read(a), read(b)));
    return [...pairs, ...others.slice(own.length).map((more) => [more, undefined] as const)];
  });
}

/** How the objects of templates differ, whatever their order and their comments. @param parts default: all. */
export function changesBetween(
  one: Rendering,
  other: Rendering,
  parts = Object.keys(one) as (keyof Rendering)[],
): Change[] {
  return parts.flatMap((part) => {
    const own = objectsIn(one[part]);
    const others = objectsIn(other[part]);
    return [...new Map([...others, ...own])].flatMap(([key, { kind, name, source }]): Change[] => {
      const a = own.get(key)?.value;
      const b = others.get(key)?.value;
      const place = { title: `the ${kind} ${name}`, source };
      if (!a || !b) return [{ ...place, verb: a ? "leave out" : "add", fields: [] }];
      const fields = fieldsThatDiffer(a, b);
      return fields.length === 0 ? [] : [{ ...place, verb: "change", fields }];
    });
  });
}

/** Such as `the Secret login (templates/secret.yaml, data.password)`. */
export function placeOf({ title, source, fields }: Omit<Change, "verb">): string {
  return `${title} (${[source, ...firstOf(fields, 3)].join(", ")})`;
}

/** The paths at which two values differ. */
export function fieldsThatDiffer(a: unknown, b: unknown, path = ""): string[] {
  if (isDeepStrictEqual(a, b)) return [];
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return [path];
  const own = new Map(Object.entries(a));
  const others = new Map(Object.entries(b));
  return [...new Set([...own.keys(), ...others.keys()])].flatMap((key) =>
    fieldsThatDiffer(own.get(key), others.get(key), path === "" ? key : `${path}.${key}`),
  );
}

/** The beginning of a list, and how many more it has. */
export function firstOf(all: readonly string[], count: number): string[] {
  return all.length <= count
    ? [...all]
    : [...all.slice(0, count), `and ${all.length - count} more`];
}

function objectsIn(
  documents: readonly ChartDocument[],
): Map<string, ManifestObject & { readonly source: string }> {
  return new Map(
    documents
      .filter((document) => !isFromCrds(document))
      .flatMap(({ source, objects }) => objects.map((one) => ({ ...one, source })))
      .map((one) => [[one.group, one.kind, one.namespace, one.name].join("/"), one]),
  );
}
