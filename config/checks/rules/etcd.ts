// Validation rules for the sections `etcd`, `backup` and `restore`.
import { lt } from "semver";

import type { Problem } from "../../common/problem";
import { etcdReleaseFault, lowestEtcdVersion } from "../../facts/etcdReleases";
import { etcdMembersOf, etcdVersionOf, hasEtcd } from "../../facts/topology";
import { hasGoneHost } from "./lostHosts";
import type { Settings } from "./rule";

/** Checks that stacked etcd has an odd number of members. */
export function stackedEtcdCountProblems(
  settings: Settings<"etcd" | "controlPlanes" | "hosts">,
): Problem[] {
  const { length: count } = settings.controlPlanes;
  if (settings.etcd.topology !== "stacked" || count % 2 === 1) return [];
  if (hasGoneHost(settings, "control-plane")) return [];
  const message = `${count} control planes with stacked etcd: an even number of etcd members tolerates no more failures than ${count - 1}; use 1, 3, 5 or 7`;
  return [{ path: "controlPlanes", message }];
}

/** Checks that external etcd has an odd number of members, and a single member only with `allowSingle`. */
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

/** Checks that kubeadm accepts the version of an external etcd, and that the release has no known bug that loses or corrupts data. */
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
  const reason = etcdReleaseFault(version);
  return reason === undefined
    ? []
    : [{ path, message: `${version} is not safe to use: ${reason}; choose a later release` }];
}

/** Refuses an election timeout of less than five heartbeats, with which etcd does not start. */
export function etcdTimingProblems({ etcd }: Settings<"etcd">): Problem[] {
  if (etcd.topology !== "external") return [];
  const { heartbeatIntervalMs, electionTimeoutMs } = etcd;
  const lowest = 5 * heartbeatIntervalMs;
  if (electionTimeoutMs >= lowest) return [];
  const message = `${electionTimeoutMs} is too low; etcd requires at least five times etcd.heartbeatIntervalMs, ${lowest}`;
  return [{ path: "etcd.electionTimeoutMs", message }];
}

/** Refuses certificates that would be due for renewal as soon as they are issued. */
export function etcdCertificateProblems({ etcd }: Settings<"etcd">): Problem[] {
  if (etcd.topology !== "external") return [];
  const { validityHours, earlyRenewalHours } = etcd.certificates;
  if (validityHours === undefined || earlyRenewalHours < validityHours) return [];
  const message = `${earlyRenewalHours} is too high; it must be less than etcd.certificates.validityHours, ${validityHours}`;
  return [{ path: "etcd.certificates.earlyRenewalHours", message }];
}

/** Checks that each endpoint of an existing etcd is listed once. */
export function duplicateEndpointProblems({ etcd }: Settings<"etcd">): Problem[] {
  if (etcd.topology !== "existing") return [];
  return etcd.endpoints.flatMap((url, i) =>
    etcd.endpoints.indexOf(url) === i
      ? []
      : [{ path: `etcd.endpoints[${i}]`, message: `${url} is listed twice; remove one` }],
  );
}

/** Refuses a backup repository for an existing etcd: it would stay empty, while the user counts on it. */
export function existingEtcdBackupProblems({
  etcd,
  backup,
}: Settings<"etcd" | "backup">): Problem[] {
  if (etcd.topology !== "existing" || backup.repository === undefined) return [];
  const message =
    "kubeadm-ha makes no backups of an existing etcd; remove this setting, and back etcd up yourself";
  return [{ path: "backup.repository", message }];
}

/** Refuses a restore of an existing etcd, because a restore replaces the data on etcd's hosts, which the stack does not manage. */
export function existingEtcdRestoreProblems({
  etcd,
  restore,
}: Settings<"etcd" | "restore">): Problem[] {
  if (etcd.topology !== "existing" || restore === undefined) return [];
  const message =
    "kubeadm-ha cannot restore an existing etcd; remove this section, and restore etcd with its own tools";
  return [{ path: "restore", message }];
}

/** Checks that `restore.host` names a host with an etcd member, and that this host is neither gone nor in maintenance. */
export function restoreHostProblems({
  restore,
  etcd,
  controlPlanes,
  hosts,
}: Settings<"restore" | "etcd" | "controlPlanes" | "hosts">): Problem[] {
  if (restore?.host === undefined || etcd.topology === "existing") return [];
  const validMembers = hosts
    .filter(({ role }) => hasEtcd(role, { etcd }))
    .map((entry) => entry.host);
  const host = validMembers.find(({ name }) => name === restore.host);
  if (host !== undefined && !host.gone && !host.maintenance) return [];
  // If a member's entry is invalid, `hosts` lacks it. That member may be the named host, so the name is not reported as unknown.
  const listedMembers = etcdMembersOf({ etcd, controlPlanes });
  if (host === undefined && validMembers.length < listedMembers.length) return [];
  const message =
    host === undefined
      ? `no etcd member is called ${restore.host}; there are ${validMembers.map(({ name }) => name).join(", ")}`
      : `${restore.host} cannot be contacted (${host.gone ? "gone" : "maintenance"}: true); choose another etcd member`;
  return [{ path: "restore.host", message }];
}
