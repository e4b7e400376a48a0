import { lt } from "semver";

import { badEtcdRelease, lowestEtcdVersion } from "../../facts/etcdReleases";
import { etcdVersionOf } from "../../facts/topology";
import type { Problem } from "../problem";
import { hasGoneHost } from "./lostHosts";
import type { Settings } from "./rule";

/** Stacked etcd has an odd number of members. */
export function stackedEtcdCountProblems(
  settings: Settings<"etcd" | "controlPlanes" | "hosts">,
): Problem[] {
  const { length: count } = settings.controlPlanes;
  if (settings.etcd.topology !== "stacked" || count % 2 === 1) return [];
  if (hasGoneHost(settings, "control-plane")) return [];
  const message = `${count} control planes with stacked etcd: an even number of etcd members tolerates no more failures than ${count - 1}; use 1, 3, 5 or 7`;
  return [{ path: "controlPlanes", message }];
}

/** External etcd has an odd number of members, and a single one only with `allowSingle`. */
export function externalEtcdCountProblems(settings: Settings<"etcd" | "hosts">): Problem[] {
  const { etcd } = settings;
  const path = "etcd.hosts";
  if (etcd.topology !== "external" || hasGoneHost(settings, "etcd")) return [];
  const { length: count } = etcd.hosts;
  if (count === 1 && !etcd.allowSingle) {
    const message =
      "a single etcd host: if it is lost, all data of the cluster is lost; use 3, 5 or 7, or set etcd.allowSingle: true";
    return [{ path, message }];
  }
  if (count % 2 === 1) return [];
  const message = `${count} etcd hosts: an even number tolerates no more failures than ${count - 1}; use 3, 5 or 7`;
  return [{ path, message }];
}

/** kubeadm accepts the version of an external etcd, and the release has no known data loss or corruption. */
export function etcdVersionProblems({
  etcd,
  kubernetes,
}: Settings<"etcd" | "kubernetes">): Problem[] {
  if (etcd.topology !== "external") return [];
  const version = etcdVersionOf({ kubernetes }, etcd);
  const lowest = lowestEtcdVersion(kubernetes.version);
  const path = "etcd.version";
  if (lt(version, lowest)) {
    const message = `${version} is too old; kubeadm ${kubernetes.version} requires etcd ${lowest} or later`;
    return [{ path, message }];
  }
  const reason = badEtcdRelease(version);
  return reason === undefined
    ? []
    : [{ path, message: `${version} is not safe to use: ${reason}; choose a later release` }];
}

/** etcd does not start with an election timeout of less than five heartbeats. */
export function etcdTimingProblems({ etcd }: Settings<"etcd">): Problem[] {
  if (etcd.topology !== "external") return [];
  const { heartbeatIntervalMs, electionTimeoutMs } = etcd;
  const lowest = 5 * heartbeatIntervalMs;
  if (electionTimeoutMs >= lowest) return [];
  const message = `${electionTimeoutMs} is too low; etcd requires at least five times etcd.heartbeatIntervalMs, ${lowest}`;
  return [{ path: "etcd.electionTimeoutMs", message }];
}

/** Certificates are not due for renewal as soon as they are issued. */
export function etcdCertificateProblems({ etcd }: Settings<"etcd">): Problem[] {
  if (etcd.topology !== "external") return [];
  const { validityHours, earlyRenewalHours } = etcd.certificates;
  if (earlyRenewalHours < validityHours) return [];
  const message = `${earlyRenewalHours} is too high; it must be less than etcd.certificates.validityHours, ${validityHours}`;
  return [{ path: "etcd.certificates.earlyRenewalHours", message }];
}
