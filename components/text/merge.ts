import { isTree, type Tree } from "../../config/common/tree";

/**
 * Merges the user's configuration over the generated one. Objects are merged key by key; everything else, including lists, is
 * replaced. `null` removes a generated key.
 */
export function merge(generated: Tree, fragment: Tree): Record<string, unknown> {
  const result: Record<string, unknown> = { ...generated };
  for (const [key, value] of Object.entries(fragment)) {
    const existing = result[key];
    if (value === null) delete result[key];
    else result[key] = isTree(existing) && isTree(value) ? merge(existing, value) : value;
  }
  return result;
}
