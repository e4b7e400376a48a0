// A stack file may write a taint as kubectl does. The schema only has the object, so that typed arguments in other languages stay simple.
import { isTree, type Tree } from "../common/tree";

/** `key=value:effect`, or `key:effect`. */
export const kubectlTaint = /^([^=:]+)(?:=([^=:]*))?:([^=:]+)$/;

/** Returns the settings with each taint in kubectl's notation converted to an object. */
export function withTaintObjects(settings: Tree): Tree {
  const result = { ...settings };
  for (const name of ["controlPlanes", "workers", "pools"]) {
    const entries = settings[name];
    if (Array.isArray(entries)) result[name] = entries.map(convertEntry);
  }
  return result;
}

function convertEntry(entry: unknown): unknown {
  if (!isTree(entry) || !Array.isArray(entry["taints"])) return entry;
  return { ...entry, taints: entry["taints"].map(convertTaint) };
}

function convertTaint(taint: unknown): unknown {
  const match = typeof taint === "string" ? kubectlTaint.exec(taint) : null;
  if (match === null) return taint;
  const [, key, value = "", effect] = match;
  return { key, value, effect };
}
