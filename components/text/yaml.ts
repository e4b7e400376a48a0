import { dump } from "js-yaml";

/** Writes a YAML document. Keys keep their order, long lines are not wrapped, and there are no anchors. */
export function yamlDocument(value: unknown): string {
  return dump(value, { noRefs: true, lineWidth: -1, sortKeys: false });
}

/** Writes a YAML text with several documents. */
export function yamlDocuments(values: readonly unknown[]): string {
  return values.map(yamlDocument).join("---\n");
}
