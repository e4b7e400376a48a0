import type { Spec } from "../../../config/schema/spec";

// When something is a problem: `kubeadm-ha status` and alerts have the same limits. Times are in milliseconds.

const hour = 3_600_000;
const day = 24 * hour;

/** The part of its quota that etcd may use. */
export const fullness = 0.8;

/**
 * A file system is low on space or inodes if less than this share is free. `kubeadm-ha status` also wants less than these amounts to be
 * free, because a tenth of a large disk lasts for long.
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

/** When a kubelet's client certificate expires soon. A kubelet renews it at the latest when a tenth of its validity is left. */
export function kubeletSoonOf(validity: number): number {
  return Math.min(21 * day, validity / 12);
}

/** When the certificate of an Ingress expires soon. cert-manager renews it when a third of its validity is left. */
export function ingressSoonOf(validity: number): number {
  return Math.min(21 * day, validity / 4);
}

/**
 * When a certificate expires soon. `renew-certificates` renews in the last 30 days, and runs every week. Of certificates that are valid for
 * a short time it is the last third.
 */
export function soonOf({ kubernetes, etcd }: Spec): number {
  const validities = [
    kubernetes.certificates.validityHours,
    ...(etcd.topology === "external" ? [etcd.certificates.validityHours] : []),
  ];
  return Math.min(21 * day, (Math.min(...validities) * hour) / 3);
}

/** The age at which the newest backup is too old. */
export function oldBackupOf({ backup }: Pick<Spec, "backup">): number {
  return 3 * backup.intervalHours * hour;
}
