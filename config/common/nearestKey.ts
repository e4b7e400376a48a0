/** Returns the known key that is closest to a misspelled key, for "did you mean"; `undefined` if none is close enough. */
export function nearestKey(key: string, known: readonly string[]): string | undefined {
  // Two edits are always allowed, and in a long key one for every three characters.
  const limit = Math.max(2, key.length / 3);
  const nearest = known
    .filter((candidate) => Math.abs(candidate.length - key.length) <= limit)
    .map((candidate) => ({ candidate, distance: editDistance(key, candidate) }))
    .sort((a, b) => a.distance - b.distance)[0];
  return nearest !== undefined && nearest.distance <= limit ? nearest.candidate : undefined;
}

/** The Levenshtein distance, ignoring case. */
function editDistance(a: string, b: string): number {
  const left = a.toLowerCase();
  const right = b.toLowerCase();
  // After round i, `row[j]` is the distance between the first i characters of `left` and the first j characters of `right`.
  let row = Array.from({ length: right.length + 1 }, (_, i) => i);
  for (let i = 1; i <= left.length; i++) {
    const next = [i];
    for (let j = 1; j <= right.length; j++) {
      const substitution = (row[j - 1] ?? 0) + (left[i - 1] === right[j - 1] ? 0 : 1);
      next.push(Math.min((row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1, substitution));
    }
    row = next;
  }
  return row[right.length] ?? 0;
}
