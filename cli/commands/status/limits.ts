import type { Spec } from "../../../config/schema/spec";

// When something is a problem: `kubeadm-ha status` and alerts have the same limits. Times are in milliseconds.

const hour = 3_600_000;
const day = 24 * hour;

/** The part of its quota that etcd may use. */
export const fullness = 0.8;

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
