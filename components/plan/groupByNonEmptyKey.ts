/**
 * Groups items by their keys, in the order of first appearance. An item whose key is empty or `undefined` is left out. For example, a plan
 * groups hosts by the text of their change, and a host without a change gets no line.
 */
export function groupByNonEmptyKey<T>(
  items: readonly T[],
  keyOf: (item: T) => string | undefined,
): [string, T[]][] {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key) groups.getOrInsert(key, []).push(item);
  }
  return [...groups];
}
