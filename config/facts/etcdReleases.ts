// What kubeadm-ha knows of etcd's releases: which is the default, which are too old or unsafe, and which an upgrade must pass through.
import { gte, lt, lte, minor as minorOf } from "semver";

import { highestKnownMinor, knownMinorOf } from "../constants/knownMinors";

/** The supported processor architectures, as in the names of etcd's release archives. */
export type Architecture = "amd64" | "arm64";

/** The default version of an external etcd. With an unknown minor version of Kubernetes, etcd stays at the last known default. */
export function defaultEtcdVersion(kubernetesVersion: string): string {
  return (knownMinorOf(kubernetesVersion) ?? highestKnownMinor).etcd;
}

/**
 * The lowest version of an external etcd that kubeadm accepts. The numbers are those of `MinExternalEtcdVersion` in Kubernetes'
 * `cmd/kubeadm/app/constants`, read in the releases before and after each change of that constant.
 *
 * Kubernetes 1.30 accepts 3.4.13, but this product supports only 3.5 and later. 1.31 to 1.33 started with 3.5.11, and 1.34 with 3.5.21.
 * The patch releases 1.31.14, 1.32.10, 1.33.6 and 1.34.2 raised all of them to 3.5.24, which still applies in 1.38.0-rc.0.
 */
export function lowestEtcdVersion(kubernetesVersion: string): string {
  const minor = minorOf(kubernetesVersion);
  if (minor <= 30) return "3.5.0";
  const raisedIn = { 31: "1.31.14", 32: "1.32.10", 33: "1.33.6", 34: "1.34.2" }[minor];
  // A minor version that is not in the table (1.35 and later) has had the raised limit from its first release.
  const isRaised = raisedIn === undefined || gte(kubernetesVersion, raisedIn);
  if (isRaised) return "3.5.24";
  return minor === 34 ? "3.5.21" : "3.5.11";
}

/**
 * The oldest release from which etcd's upgrade guides allow an upgrade to the minor version of `release`; `undefined` if they name none.
 * The shell function `lowest_etcd_before` in components/scripts has the same table, and must be changed with it.
 */
export function requiredIntermediateEtcd(release: string): string | undefined {
  // The keys are etcd's minor versions: 3.6 needs 3.5.32 first, and 3.7 needs 3.6.11.
  return { 6: "3.5.32", 7: "3.6.11" }[minorOf(release)];
}

/**
 * The release that a member must run first, on its way from `running` to `wanted`: for example 3.5.32 between 3.5.21 and 3.6.5.
 * It is `undefined` if the member is new enough, and also if it is more than one minor version behind, which one such step cannot bridge.
 */
export function intermediateBetween(running: string, wanted: string): string | undefined {
  const release = requiredIntermediateEtcd(wanted);
  if (release === undefined) return undefined;
  const isEarlierPatch = minorOf(running) === minorOf(release) && lt(running, release);
  return isEarlierPatch ? release : undefined;
}

/**
 * The command that appends a release's checksums to the user's file of checksums for etcd's downloads.
 *
 * @param file the file's path, already quoted for the shell.
 */
export function addChecksumsCommand(release: string, file: string): string {
  return `curl -fL https://github.com/etcd-io/etcd/releases/download/v${release}/SHA256SUMS >> ${file}`;
}

/** Ranges of releases with known data loss or corruption, both ends included. The reasons are from etcd's announcements. */
const badReleases: readonly (readonly [first: string, last: string, reason: string])[] = [
  [
    "3.5.0",
    "3.5.2",
    "after a crash under load, members can have different data (etcd issue 13766, fixed in 3.5.3)",
  ],
  [
    "3.5.3",
    "3.5.5",
    "after a crash during defragmentation, its data can be inconsistent (fixed in 3.5.6)",
  ],
  [
    "3.6.0",
    "3.6.3",
    "after a restart, a promoted member can become a learner again, and etcd stops (etcd issue 20340, fixed in 3.6.4)",
  ],
];

/** Why an etcd release is not safe to use; `undefined` if no such problem is known. */
export function etcdReleaseFault(version: string): string | undefined {
  const [, , reason] =
    badReleases.find(([first, last]) => gte(version, first) && lte(version, last)) ?? [];
  return reason;
}

/**
 * Reads a release's checksums from the text of the file SHA256SUMS that etcd publishes with each release. Lines of other files and
 * other releases are ignored. The product itself has no checksums (docs/develop/design.md#talking-to-etcd).
 */
export function parseChecksums(
  sha256sums: string,
  version: string,
): Partial<Record<Architecture, string>> {
  const checksums: Partial<Record<Architecture, string>> = {};
  for (const line of sha256sums.split("\n")) {
    // A line is `SUM  FILE`, where the file's name may begin with `*` (binary mode) or `./`.
    const [, sum, file] = /^([0-9a-fA-F]{64})\s+\*?(?:\.\/)?(\S+)\s*$/.exec(line) ?? [];
    for (const architecture of ["amd64", "arm64"] as const) {
      if (sum !== undefined && file === `etcd-v${version}-linux-${architecture}.tar.gz`) {
        checksums[architecture] = sum.toLowerCase();
      }
    }
  }
  return checksums;
}
