import { ClusterLock } from "../../../components/lock/clusterLock";
import type { LockHost } from "../../../components/lock/lockHosts";
import { Failure } from "../../../config/common/failure";
import { note, warn } from "../terminal/print";

/**
 * Takes the cluster's lock, which keeps two operations from changing the cluster at once. The command holds it until its process ends.
 *
 * @param operation the command, such as `kubeadm-ha maintenance`.
 * @throws Failure if another operation is under way.
 */
export async function lockForCommand(
  operation: string,
  hosts: () => readonly LockHost[],
): Promise<ClusterLock> {
  const lock = new ClusterLock({
    operation,
    hosts,
    say: note,
    warn,
    refusal: (text) => new Failure(text),
  });
  await lock.take();
  return lock;
}
