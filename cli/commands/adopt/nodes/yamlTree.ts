import { isTree, type Tree } from "../../../../config/common/tree";
import { parseYamlValue } from "../../../../config/common/yamlDocument";

/**
 * Parses a YAML configuration as Kubernetes does: `yes` is true, and the last of two equal keys counts.
 *
 * @returns `undefined` if the text is missing, invalid or not a map.
 */
export function yamlTree(text: string | undefined): Tree | undefined {
  try {
    const value: unknown = parseYamlValue(text ?? "", {
      version: "1.1",
      uniqueKeys: false,
      logLevel: "error",
    });
    return isTree(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
