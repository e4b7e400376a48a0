import { ClusterLock } from "../components/lock/clusterLock";
import type { LockHost } from "../components/lock/lockHosts";
import { Failure } from "./failure";

/**
 * Takes the cluster's lock for a command, until its process ends.
 *
 * @param operation the command, such as `kubeadm-ha maintenance`.
 * @throws Failure if another operation is under way.
 */
export async function lockForCommand(
  operation: string,
  hosts: () => readonly LockHost[],
): Promise<ClusterLock> {
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const warn = (text: string): void => say(`warning: ${text}`);
  const lock = new ClusterLock({
    operation,
    hosts,
    say,
    warn,
    refusal: (text) => new Failure(text),
  });
  await lock.take();
  return lock;
}
