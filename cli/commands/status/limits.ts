// The thresholds at which something becomes a problem. `kubeadm-ha status` and the alerts share them. Times are in milliseconds.
import type { Spec } from "../../../config/schema/spec";

const hour = 3_600_000;
const day = 24 * hour;

/** The share of its quota that etcd may use. */
export const maxEtcdQuotaShare = 0.8;

/**
 * A file system is low on space or inodes if less than this share is free. For `kubeadm-ha status`, the free amount must also be below
 * `kib` or `inodes`, because a tenth of a large disk lasts a long time.
 */
export const lowDisk = { share: 0.1, kib: 10 * 1024 ** 2, inodes: 500_000 } as const;

/** By how much the hosts' clocks may differ. */
export const clockTolerance = 5000;

/** By how much a date may be ahead of a clock. Kubernetes backdates its certificates by as much. */
export const dateTolerance = 300_000;

/** Whether a time, in seconds since 1970, is too far ahead to come from a clock that was right. */
export function isInFuture(seconds: number, now: Date): boolean {
  return seconds * 1000 > now.getTime() + dateTolerance;
}

/** How long before its expiry a kubelet's client certificate is reported. A kubelet renews it before the last tenth of its validity. */
export function kubeletExpiryMarginOf(validity: number): number {
  return Math.min(21 * day, validity / 12);
}

/** How long before its expiry an Ingress's certificate is reported. cert-manager renews it when a third of its validity is left. */
export function ingressExpiryMarginOf(validity: number): number {
  return Math.min(21 * day, validity / 4);
}

/**
 * How long before its expiry a host's certificate is reported: 21 days, or the last third of a short validity. `renew-certificates` runs
 * every week and renews in the last 30 days, so it has had its chance by then.
 */
export function expiryMarginOf({ kubernetes, etcd }: Spec): number {
  const validities = [
    kubernetes.certificates.validityHours,
    ...(etcd.topology === "external" ? [etcd.certificates.validityHours] : []),
  ];
  return Math.min(21 * day, (Math.min(...validities) * hour) / 3);
}

/** The age at which the newest backup is too old. */
export function maxBackupAgeOf({ backup }: Pick<Spec, "backup">): number {
  return 3 * backup.intervalHours * hour;
}
