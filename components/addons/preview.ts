import type { AddonContents } from "../../config/sources/addonContents";
import { yamlDocuments } from "../text/yaml";

/** What a preview and the plain state show of an add-on: its objects, and a chart's hooks by event. */
export function previewOf(
  { shown }: AddonContents,
  namespace?: string,
): Readonly<Record<string, string>> {
  const texts = Object.entries(shown).map(
    ([part, objects]) => [part, yamlDocuments(objects)] as const,
  );
  return { ...Object.fromEntries(texts), ...(namespace !== undefined && { namespace }) };
}
