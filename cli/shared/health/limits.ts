// The thresholds at which something becomes a problem. `kubeadm-ha status` and the alerts share them. Times are in milliseconds.
import type { Spec } from "../../../config/schema/spec";

const hour = 3_600_000;
const day = 24 * hour;

/** The share of its storage quota that etcd's database may fill. */
export const maxEtcdQuotaShare = 0.8;

/**
 * A file system is low on space or inodes if less than `share` of them is free. `kubeadm-ha status` also requires that less than `kib`
 * KiB (10 GiB) or fewer than `inodes` inodes are free, because a tenth of a large disk lasts a long time.
 */
export const lowDisk = { share: 0.1, kib: 10 * 1024 ** 2, inodes: 500_000 } as const;

/** The largest acceptable difference between the hosts' clocks. */
export const clockTolerance = 5000;

/** How far a timestamp, such as a backup's, may lie in the future. Kubernetes backdates its certificates by the same five minutes. */
export const dateTolerance = 300_000;

/** Whether a time, in seconds since 1970, is too far ahead to come from a clock that was right. */
export function isInFuture(seconds: number, now: Date): boolean {
  return seconds * 1000 > now.getTime() + dateTolerance;
}

/**
 * How long before its expiry a kubelet's client certificate is reported. A kubelet renews the certificate while at least a tenth of
 * its validity is left. With only a twelfth left, the renewal is overdue.
 */
export function kubeletExpiryMarginOf(validity: number): number {
  return Math.min(21 * day, validity / 12);
}

/**
 * How long before its expiry an Ingress's certificate is reported. cert-manager renews the certificate when a third of its validity is
 * left. With only a quarter left, the renewal is overdue.
 */
export function ingressExpiryMarginOf(validity: number): number {
  return Math.min(21 * day, validity / 4);
}

/**
 * How long before its expiry a host's certificate is reported: 21 days, or the last third of a short validity. The hosts' weekly timer
 * `renew-certificates` renews in the last 30 days. With only 21 days left, that timer has missed at least one renewal.
 */
export function expiryMarginOf({ kubernetes, etcd }: Spec): number {
  const validities = [
    kubernetes.certificates.validityHours,
    ...(etcd.topology === "external" ? [etcd.certificates.validityHours ?? Infinity] : []),
  ];
  return Math.min(21 * day, (Math.min(...validities) * hour) / 3);
}

/** The age at which the newest backup is too old. */
export function maxBackupAgeOf({ backup }: Pick<Spec, "backup">): number {
  return 3 * backup.intervalHours * hour;
}
