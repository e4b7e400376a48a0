// Compares two renderings of a Helm chart, for messages that name the objects and fields that differ.
import { isDeepStrictEqual } from "node:util";

import type { ManifestObject } from "../sources/manifest";
import { isFromCrds, type ChartDocument, type Rendering } from "./documents";

/** How an object differs between two renderings. It has no field's value, which could be secret. */
export interface Change {
  readonly verb: "add" | "change" | "leave out";
  /** The object's kind and name, such as `the Secret login`. */
  readonly title: string;
  readonly source: string;
  /** The paths of the fields that differ. */
  readonly fields: readonly string[];
}

/**
 * Pairs the documents of two renderings by their positions, and returns the pairs that differ. A surplus document has no partner.
 *
 * @param read gives the part of a document that is compared.
 */
export function differingDocuments(
  first: Rendering,
  second: Rendering,
  read: (document: ChartDocument) => unknown,
): (readonly [ChartDocument, ChartDocument | undefined])[] {
  return (Object.keys(first) as (keyof Rendering)[]).flatMap((part) => {
    const firstDocuments = first[part];
    const secondDocuments = second[part];
    const pairs = firstDocuments
      .map((document, index) => [document, secondDocuments[index]] as const)
      .filter(([a, b]) => b === undefined || !isDeepStrictEqual(read(a), read(b)));
    return [
      ...pairs,
      ...secondDocuments.slice(firstDocuments.length).map((extra) => [extra, undefined] as const),
    ];
  });
}

/** How the objects of templates differ, whatever their order and comments. @param parts the objects and hook events to compare. */
export function changesBetween(
  before: Rendering,
  after: Rendering,
  parts = Object.keys(before) as (keyof Rendering)[],
): Change[] {
  return parts.flatMap((part) => {
    const objectsBefore = objectsIn(before[part]);
    const objectsAfter = objectsIn(after[part]);
    // The merged map has each object of either rendering once.
    return [...new Map([...objectsAfter, ...objectsBefore])].flatMap(
      ([key, { kind, name, source }]): Change[] => {
        const valueBefore = objectsBefore.get(key)?.value;
        const valueAfter = objectsAfter.get(key)?.value;
        const place = { title: `the ${kind} ${name}`, source };
        if (!valueBefore || !valueAfter)
          return [{ ...place, verb: valueBefore ? "leave out" : "add", fields: [] }];
        const fields = fieldsThatDiffer(valueBefore, valueAfter);
        return fields.length === 0 ? [] : [{ ...place, verb: "change", fields }];
      },
    );
  });
}

/** Names an object, its template and its fields, such as `the Secret login (templates/secret.yaml, data.password)`. */
export function describePlace({ title, source, fields }: Omit<Change, "verb">): string {
  return `${title} (${[source, ...abbreviatedList(fields, 3)].join(", ")})`;
}

/** The paths at which two values differ. */
export function fieldsThatDiffer(a: unknown, b: unknown, path = ""): string[] {
  if (isDeepStrictEqual(a, b)) return [];
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return [path];
  const fieldsOfA = new Map(Object.entries(a));
  const fieldsOfB = new Map(Object.entries(b));
  return [...new Set([...fieldsOfA.keys(), ...fieldsOfB.keys()])].flatMap((key) =>
    fieldsThatDiffer(fieldsOfA.get(key), fieldsOfB.get(key), path === "" ? key : `${path}.${key}`),
  );
}

/** Shortens a list for a message: the first `count` items, followed by "and N more". */
export function abbreviatedList(all: readonly string[], count: number): string[] {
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
      .flatMap(({ source, objects }) => objects.map((object) => ({ ...object, source })))
      .map((object) => [
        [object.group, object.kind, object.namespace, object.name].join("/"),
        object,
      ]),
  );
}
