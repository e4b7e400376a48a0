/** Groups items by the text that `textOf` gives them, in the order of first appearance. Items with an empty or no text are left out. */
export function groupBy<T>(
  items: readonly T[],
  textOf: (item: T) => string | undefined,
): [string, T[]][] {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const text = textOf(item);
    if (text) groups.set(text, [...(groups.get(text) ?? []), item]);
  }
  return [...groups];
}
