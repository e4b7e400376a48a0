// Which kinds each minor version of Kubernetes serves by default. tests/validation/rollback.test.ts compares them with real API servers.
import { minor } from "semver";

import { stableApis } from "./stableApis";

/** The kinds beyond {@link stableApis}. Each row begins with the first minor version that serves its kinds. */
const laterKinds: readonly (readonly [since: number, group: string, kinds: string])[] = [
  [33, "networking.k8s.io", "IPAddress ServiceCIDR"],
  [34, "resource.k8s.io", "DeviceClass ResourceClaim ResourceClaimTemplate ResourceSlice"],
  [34, "storage.k8s.io", "VolumeAttributesClass"],
  [36, "admissionregistration.k8s.io", "MutatingAdmissionPolicy MutatingAdmissionPolicyBinding"],
  [37, "certificates.k8s.io", "ClusterTrustBundle PodCertificateRequest"],
  [37, "resource.k8s.io", "DeviceTaintRule"],
  [37, "storagemigration.k8s.io", "StorageVersionMigration"],
];

/** The kinds with stored objects that a version serves outside of the core group, each as `KIND.GROUP`. */
export function servedKinds(version: string): string[] {
  const served = new Set<string>();
  // Only entries of the form `GROUP/VERSION/KIND` have a third part. `apps/v1`, and the core group's `v1/Pod`, are skipped.
  for (const [group, , kind] of stableApis.map((api) => api.split("/"))) {
    if (kind !== undefined) served.add(`${kind}.${group}`);
  }
  for (const [since, group, kinds] of laterKinds) {
    if (since > minor(version)) continue;
    for (const kind of kinds.split(" ")) served.add(`${kind}.${group}`);
  }
  return [...served].sort();
}

/** Whether this `apiVersion` of a kind is only served by later minor versions of Kubernetes than `version`. */
export function needsLaterVersion(version: string, apiVersion: string, kind: string): boolean {
  return laterKinds.some(
    ([since, group, kinds]) =>
      since > minor(version) && apiVersion === `${group}/v1` && kinds.split(" ").includes(kind),
  );
}
