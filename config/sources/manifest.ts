// Parses a Kubernetes manifest as kubectl does, so that add-ons can be checked and planned without a cluster. It also hides the values of
// Secrets, for previews.
import { YAMLException, type Schema } from "js-yaml";

import { asTree, isTree, mapValues, type Tree } from "../common/tree";
import {
  exceedsAliasLimit,
  ExcessiveAliases,
  expandedSize,
  loadYamlDocuments,
  publicReason,
} from "../common/yaml";
import { groupOf } from "../facts/kinds";
import { kubectlScalars } from "./kubectlScalars";
import { yaml12 } from "./yamlSchemas";

/** An object of Kubernetes in a manifest. */
export interface ManifestObject {
  /** The line on which the object's document begins. */
  readonly line: number;
  readonly kind: string;
  /** The object's API group; empty for the core group. */
  readonly group: string;
  /** The object's namespace; `default` if it names none, even for a kind without namespaces. */
  readonly namespace: string;
  readonly name: string;
  readonly value: Tree;
}

/** What is wrong at a line of a manifest. The message may name an object's kind and name, but no other values, which may be secret. */
export interface ManifestFault {
  readonly line: number;
  readonly message: string;
}

/** The result of parsing a manifest: its valid objects, and what is wrong with the rest. */
export interface Manifest {
  /** The objects. A `List` is replaced by its items. */
  readonly objects: readonly ManifestObject[];
  readonly faults: readonly ManifestFault[];
}

/** One parsed document of a manifest. Its line numbers count from the document's first line. */
interface ParsedDocument extends Manifest {
  /** Whether the document has a value that kubectl and YAML 1.2 may read differently. */
  readonly isAmbiguous: boolean;
  /** The size of the objects with their YAML aliases written out; 0 for a document that cannot have aliases. */
  readonly size: number;
}

/** The parsed documents, by their texts. Large CRDs take seconds to parse, and a run reads each of them many times. */
const documentCache = new Map<string, ParsedDocument>();

/**
 * Reads a manifest in YAML or JSON as kubectl does: `0400` is 256, and `yes` is true. The objects only serve checks and plans. What a run
 * applies is the manifest's text.
 */
export function readManifest(text: string): Manifest {
  const objects: ManifestObject[] = [];
  const faults: ManifestFault[] = [];
  let linesBefore = 0;
  let size = 0;
  for (const document of documentsOf(text)) {
    const parsed = parseCached(document);
    size += parsed.size;
    // Nested aliases can blow a small text up to a huge size. The limit is on the sum, because a text may have thousands of documents.
    if (exceedsAliasLimit(size, text.length)) {
      faults.push({ line: linesBefore + 1, message: new ExcessiveAliases().reason });
      return { objects: [], faults };
    }
    for (const object of parsed.objects)
      objects.push({ ...object, line: linesBefore + object.line });
    for (const fault of parsed.faults) faults.push({ ...fault, line: linesBefore + fault.line });
    linesBefore += lineBreaksIn(document);
  }
  return { objects, faults };
}

function lineBreaksIn(text: string): number {
  let count = 0;
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) count += 1;
  return count;
}

/**
 * Reads a manifest's objects as YAML 1.2, in which `0400` is 400 and `yes` is a text. This is only needed for the digest that shows whether
 * a chart has changed. Existing clusters have recorded that digest with this reading. With kubectl's reading the digest would change, and
 * the chart's upgrade hooks would run.
 */
export function valuesInYaml12(text: string): Tree[] {
  return documentsOf(text).flatMap((document) => {
    const parsed = parseCached(document);
    const { objects } = parsed.isAmbiguous ? readDocument(document, yaml12) : parsed;
    return objects.map(({ value }) => value);
  });
}

/** Splits a manifest before each line that begins with `---`. kubectl also splits the text before it parses it. */
function documentsOf(text: string): string[] {
  return text.split(/(?<=\n)(?=---)/);
}

function parseCached(document: string): ParsedDocument {
  return documentCache.getOrInsertComputed(document, () => {
    let isAmbiguous = false;
    const schema = yaml12.extend({ implicit: kubectlScalars(() => (isAmbiguous = true)) });
    const manifest = readDocument(document, schema);
    const values = manifest.objects.map(({ value }) => value);
    // An alias is written `*name`, so a document without a star cannot expand.
    return { ...manifest, isAmbiguous, size: document.includes("*") ? expandedSize(values) : 0 };
  });
}

/** Parses one document into its objects and faults. A `List` gives its items, and an empty document gives nothing. */
function readDocument(document: string, schema: Schema): Manifest {
  const objects: ManifestObject[] = [];
  const faults: ManifestFault[] = [];
  const add = (value: unknown, line: number): void => {
    if (isTree(value) && Array.isArray(value["items"])) {
      for (const item of value["items"]) add(item, line);
      return;
    }
    // A template whose loop has no entries leaves `items:` without a value.
    if (isTree(value) && value["items"] === null && matches(value["kind"], /List$/)) return;
    const objectOrFault = objectOf(value, line);
    if (typeof objectOrFault === "string") faults.push({ line, message: objectOrFault });
    else objects.push(objectOrFault);
  };
  const lines = document.split("\n");
  // The object begins on the first line that has more than `---` and a comment.
  const line = 1 + lines.findIndex((text) => !/^(---)?\s*(#|$)/.test(text));
  if (/^---[ \t]*[^\s#]/.test(document)) {
    faults.push({ line: 1, message: "only a comment may follow --- in its line" });
  } else if (document.includes("\ufffd")) {
    // Decoding has put this replacement character in the place of bytes that are not UTF-8.
    const at = 1 + lines.findIndex((text) => text.includes("\ufffd"));
    faults.push({ line: at, message: "has an unknown character; save the file as UTF-8" });
  } else {
    try {
      // With `json: true`, the parser accepts a key that is there twice, as kubectl does.
      const [value, ...furtherValues] = loadYamlDocuments(document, { schema, json: true });
      // If files were joined without `---`, kubectl would read only one object. A run would delete the others, as if they had been removed.
      const apiVersionLines = lines.filter((text) => text.startsWith("apiVersion:"));
      const hasSeveralObjects = furtherValues.length > 0 || apiVersionLines.length > 1;
      if (hasSeveralObjects) faults.push({ line, message: "separate objects by a line ---" });
      else if (value !== null && value !== undefined) add(value, line);
    } catch (error) {
      faults.push(syntaxFault(error, lines.length));
    }
  }
  return { objects, faults };
}

/** Whether one of the objects is, or contains, a Secret with values. */
export function hasSecretData(objects: readonly ManifestObject[]): boolean {
  return objects.some(
    ({ value }) => JSON.stringify(withoutSecretData(value)) !== JSON.stringify(value),
  );
}

/** A copy in which no Secret has its values, not even one inside of another object. */
export function withoutSecretData(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutSecretData);
  if (!isTree(value)) return value;
  // An object without metadata is only a reference to a Secret. A Secret with a typo must not show its values either. So the kind is
  // matched loosely, and every key except `publicKeys` is hidden, and not only `data` and `stringData`.
  const isSecret = matches(value["kind"], /^secrets?$/i) && "metadata" in value;
  return mapValues(value, (inner, key) => {
    if (isSecret && !publicKeys.includes(key) && inner !== null) {
      return isTree(inner) ? mapValues(inner, () => secretMask) : secretMask;
    }
    // kubectl keeps a copy of the whole object in this annotation.
    const isCopy = key.endsWith("/last-applied-configuration") && /"Secret"/.test(String(inner));
    return isCopy ? secretMask : withoutSecretData(inner);
  });
}

const secretMask = "[secret]";
const publicKeys = ["apiVersion", "kind", "metadata", "type", "immutable"];

/** @returns the object, or what is wrong with it. */
function objectOf(value: unknown, line: number): ManifestObject | string {
  if (!isTree(value)) return "this is no object of Kubernetes; separate objects by a line ---";
  const { apiVersion, kind, metadata } = value;
  if (!matches(apiVersion, /^([a-z0-9][a-z0-9.-]*\/)?\w+$/) || !matches(kind, /^[A-Za-z][\w-]*$/)) {
    return "an object needs an apiVersion and a kind, such as apps/v1 and Deployment; render a chart or a template first";
  }
  if (apiVersion.startsWith("kustomize.")) return "render this with `kubectl kustomize` first";
  const { name, namespace: writtenNamespace } = asTree(metadata);
  if (!matches(name, /^[^\s/%]+( [^\s/%]+)*$/)) return `the ${kind} needs a metadata.name, as text`;
  const lacksNamespace = (writtenNamespace ?? "") === "";
  const namespace = lacksNamespace ? "default" : writtenNamespace;
  if (!matches(namespace, /^[a-z0-9][a-z0-9-]*$/)) {
    return `the namespace of the ${kind} ${name} must be a DNS label, as text`;
  }
  const group = groupOf(apiVersion);
  const fault = kind === "Secret" && group === "" ? secretFault(value) : undefined;
  if (fault !== undefined) return `the Secret ${name} ${fault}`;
  return { line, kind, group, namespace, name, value };
}

/** Finds the most frequent mistakes in a Secret. A run never shows the API server's error about a Secret, so they are reported here. */
function secretFault({ data, stringData, sops }: Tree): string | undefined {
  const allMatch = (values: unknown, pattern: RegExp): boolean =>
    values === undefined ||
    values === null ||
    (isTree(values) &&
      Object.values(values).every((value) => value === null || matches(value, pattern)));
  if (sops !== undefined) return "is encrypted with SOPS; decrypt the file before the run";
  if (!allMatch(data, /^[A-Za-z0-9+/=\r\n]*$/))
    return "needs base64 in `data`; text goes in `stringData`";
  // The empty pattern matches any text, so only the type is checked.
  return allMatch(stringData, /^/)
    ? undefined
    : "needs texts in `stringData`; put numbers in quotes";
}

function matches(value: unknown, pattern: RegExp): value is string {
  return typeof value === "string" && pattern.test(value);
}

function syntaxFault(error: unknown, lineCount: number): ManifestFault {
  if (error instanceof ExcessiveAliases) return { line: 1, message: error.reason };
  if (!(error instanceof YAMLException)) return { line: 1, message: "is not valid YAML" };
  const line = 1 + Math.min(error.mark.line, lineCount - 1);
  return { line, message: `is not valid YAML: ${publicReason(error)}` };
}
