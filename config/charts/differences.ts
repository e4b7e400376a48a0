// Compares two renderings of a Helm chart, for messages that name the objects and fields that differ. A rendering has several "parts",
// each a list of YAML documents: `objects` for the ordinary objects, and one part for the hooks of each event.
import { isDeepStrictEqual } from "node:util";

import type { ManifestObject } from "../sources/manifest";
import { isFromCrds, type ChartDocument, type Rendering } from "./documents";

/** How an object differs between two renderings. It has no field's value, which could be secret. */
export interface Change {
  readonly verb: "add" | "change" | "leave out";
  /** The object's kind and name, such as `the Secret login`. */
  readonly title: string;
  /** The object's file in the chart, such as `templates/secret.yaml`. */
  readonly source: string;
  /** The paths of the fields that differ. */
  readonly fields: readonly string[];
}

/**
 * Pairs the documents of two renderings by their positions, and returns the pairs that differ. A document that only one rendering has,
 * whichever that is, comes first in its pair, followed by `undefined`.
 *
 * @param read extracts from a document what is to be compared.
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

/**
 * Lists the objects that differ between two renderings. Order and comments do not count, and neither do the files in `crds/`.
 *
 * @param parts the parts to compare. Default: all.
 */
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

/** Indexes the documents' objects by group, kind, namespace and name. It skips the files in `crds/`, which are not templates. */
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
