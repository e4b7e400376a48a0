/** The warnings in what a step has printed, as `warn` of `components/scripts/lib/lib.sh` writes them. */
export function warningsIn(printed: string): string[] {
  return [...printed.matchAll(/^warning (.+)\t(.+)$/gm)].map(
    ([, what, fix]) => `${what}\n  fix: ${fix}`,
  );
}

/** What a step has printed beside its warnings. */
export function withoutWarnings(printed: string): string {
  return printed.replace(/^warning .+\t.+\n?/gm, "");
}
