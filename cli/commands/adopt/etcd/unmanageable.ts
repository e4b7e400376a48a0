/**
 * Thrown when `kubeadm-ha adopt` finds that kubeadm-ha cannot manage an external etcd. The cluster can usually still be adopted, and the
 * user keeps managing etcd. Each reason is a sentence without its period.
 */
export class Unmanageable extends Error {
  constructor(readonly reasons: readonly string[]) {
    super(reasons.join("; "));
  }
}

/** Throws `Unmanageable` if there is a reason. `false` is skipped, so that callers can write `condition && "reason"`. */
export function throwIfUnmanageable(reasons: readonly (string | false)[]): void {
  const given = [...new Set(reasons.filter((reason) => reason !== false))];
  if (given.length > 0) throw new Unmanageable(given);
}
