/** What the parts of a run have in common. */
export interface Shared {
  /** The numbers of workers that the part `scale` measures, in ascending order. */
  readonly workers: readonly number[];
  /** Seconds of `pulumi up` on fresh hosts, the median of this run. The cluster is then there. */
  creation?: number;
}
