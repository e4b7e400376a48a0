import { isTree, type Tree } from "../../../../config/common/tree";
import { parseYamlValue } from "../../../../config/common/yamlDocument";

/** Reads a configuration as Kubernetes does, for which `yes` is true and the last of two equal keys counts. `undefined` if it is none. */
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
