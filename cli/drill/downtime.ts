/** A request of a client and its result. Times are milliseconds since 1970. */
export interface Attempt {
  readonly start: number;
  readonly end: number;
  /** HTTP status; 0 without a response. */
  readonly status: number;
}

/** Whether the API has acknowledged the request. */
export function acknowledged({ status }: Attempt): boolean {
  return status >= 200 && status < 300;
}

/** A period of time. Default: from the start of the first attempt to the end of the last one. */
export interface Window {
  readonly from?: number;
  readonly to?: number;
}

/**
 * The longest time without a successful request: between the ends of two acknowledged ones, or between one and the edge of the window.
 *
 * @returns its length, and when it began in milliseconds since 1970.
 */
export function longestGap(
  attempts: readonly Attempt[],
  window: Window = {},
): { readonly seconds: number; readonly since: number } {
  const from = window.from ?? Math.min(...attempts.map(({ start }) => start));
  const to = window.to ?? Math.max(...attempts.map(({ end }) => end));
  const successes = attempts
    .filter(acknowledged)
    .map(({ end }) => end)
    .filter((end) => end > from && end < to)
    .sort((a, b) => a - b);
  const edges = [from, ...successes, to];
  const gaps = edges.slice(1).map((edge, i) => {
    const since = edges[i] ?? edge;
    return { seconds: (edge - since) / 1000, since };
  });
  return gaps.reduce((longest, gap) => (gap.seconds > longest.seconds ? gap : longest));
}
