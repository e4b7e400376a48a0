import type { Subject } from "../subject";

/** What the parts have in common while they measure one version of the product. */
export interface Shared extends Subject {
  /** The numbers of workers that the part `scale` measures, in ascending order. */
  readonly workers: readonly number[];
  /** How often the parts `create`, `worker`, `setting`, `charts` and `judgement` repeat their measurement. */
  readonly trials: number;
  /** The version of Kubernetes in the part `setting`. Default: that of the other parts. */
  readonly kubernetes?: string | undefined;
  /** Whether the part `create` has left a cluster. */
  hasCluster?: boolean;
}
