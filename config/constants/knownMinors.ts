// The minor versions of Kubernetes that kubeadm-ha knows. The releases and the ends of life are from kubernetes.io/releases.
import { gte, lt, minor } from "semver";

/** The day on which this file was last compared with upstream's pages. */
export const knownAsOf = "2027-01-01";

/** What is known of one minor version. */
export interface KnownMinor {
  /** The newest known release of the minor version. */
  readonly newest: string;
  /** The day from which the minor version gets no fixes. */
  readonly endOfLife: string;
  /** The newest release for which the image tags in config/facts/kubeadmImages.ts were checked against kubeadm's source code. */
  readonly compared: string;
  /** The default version of an external etcd. It is the newest known patch release of the etcd series that this kubeadm installs. */
  readonly etcd: string;
}

/** The supported minor versions, from the oldest to the newest, without gaps. Adding a row makes its version supported. */
export const knownMinors: readonly [KnownMinor, ...KnownMinor[]] = [
  { newest: "1.30.14", endOfLife: "2025-07-15", compared: "1.30.14", etcd: "3.5.37" },
  { newest: "1.31.14", endOfLife: "2025-11-11", compared: "1.31.14", etcd: "3.5.37" },
  { newest: "1.32.13", endOfLife: "2026-02-28", compared: "1.32.13", etcd: "3.5.37" },
  { newest: "1.33.13", endOfLife: "2026-06-28", compared: "1.33.13", etcd: "3.5.37" },
  { newest: "1.34.13", endOfLife: "2026-10-27", compared: "1.34.4", etcd: "3.6.18" },
  { newest: "1.35.12", endOfLife: "2027-02-28", compared: "1.35.12", etcd: "3.6.18" },
  { newest: "1.36.8", endOfLife: "2027-06-28", compared: "1.36.8", etcd: "3.6.18" },
  { newest: "1.37.4", endOfLife: "2027-10-28", compared: "1.37.3", etcd: "3.7.5" },
  { newest: "1.38.0", endOfLife: "2028-02-28", compared: "1.38.0-rc.0", etcd: "3.7.5" },
];

/** The last of {@link knownMinors}. */
export const highestKnownMinor: KnownMinor = knownMinors.at(-1) ?? knownMinors[0];

/** What is known of a release's minor version; `undefined` if it is not supported. */
export function knownMinorOf(version: string): KnownMinor | undefined {
  return knownMinors.find(({ newest }) => minor(newest) === minor(version));
}

/** The days from now to the end of life; zero or less once it has come. */
export function daysToEndOfLife({ endOfLife }: KnownMinor, now: Date): number {
  return Math.ceil((Date.parse(endOfLife) - now.getTime()) / (24 * 3600 * 1000));
}

/** A range of Kubernetes releases with a harmful bug. It includes `first`, and ends before `fixed`. */
export interface FaultyReleases {
  readonly first: string;
  readonly fixed: string;
  /** What goes wrong, as the rest of a sentence that begins with "Kubernetes 1.2.3". */
  readonly harm: string;
}

const faultyReleases: readonly FaultyReleases[] = [
  {
    first: "1.34.0",
    fixed: "1.34.2",
    harm: "restarts the pods of all StatefulSets in the upgrade from 1.33 (kubernetes issue 134773)",
  },
  {
    first: "1.37.0",
    fixed: "1.37.3",
    harm: "can crash the scheduler, and can leave a node without its CSINode when the node is created again under its name",
  },
];

/** The known fault of a release; `undefined` if it has none. */
export function faultOf(version: string): FaultyReleases | undefined {
  return faultyReleases.find(({ first, fixed }) => gte(version, first) && lt(version, fixed));
}
