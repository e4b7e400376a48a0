// Brings the newest snapshot of etcd to the host that restores it. Hosts cannot log in to each other, so the snapshot passes through the
// memory of this machine.
import { asFailure, Failure } from "../../config/common/failure";
import { markBeginning } from "../programs/ownOutput";
import { standardInputStep, stepCall } from "../programs/stepCommand";
import { newestSnapshotIn } from "../text/snapshots";
import { bytesOverSsh, textOverSsh, type SshHosts } from "./runOverSsh";

const directory = "/var/lib/kubeadm-ha/snapshots";

/**
 * Copies the newest snapshot of the other hosts to `member`, unless that host or the repository has one that is as new. The step
 * `fetch-snapshot` verifies the copy, and gives it its name.
 *
 * @param inspected what the step `inspect-etcd-data` has printed on the other hosts.
 * @throws Failure
 */
export async function copyNewestSnapshot(
  hosts: SshHosts,
  member: string,
  inspected: string,
): Promise<void> {
  const newest = newestSnapshotIn(inspected);
  if (newest === undefined) return;
  const { place: holder, name, revision } = newest;
  const shellOn = (host: string): string =>
    standardInputStep("inspect-etcd-data", hosts.userOf(host));
  async function* scriptAndSnapshot(): AsyncGenerator<string | Buffer> {
    // bash runs this one line, and `head` reads the rest of the input. The limit keeps the copy from filling a disk that etcd needs.
    const limit = "$(($(df -B1 --output=avail . | tail -n 1) / 2))";
    yield `umask 077; mkdir -p ${directory} && cd ${directory} && head -c ${limit} >new.${name}; exit\n`;
    const input = `${markBeginning}cat ${directory}/${name}\n`;
    yield* bytesOverSsh(hosts, holder, { command: shellOn(holder), input });
  }
  try {
    const list = stepCall({ name: member, user: hosts.userOf(member) }, "list-backups", {});
    const atHand = newestSnapshotIn(await textOverSsh(hosts, member, list));
    if (atHand !== undefined && atHand.revision >= revision) return;
    await textOverSsh(hosts, member, { command: shellOn(member), input: scriptAndSnapshot() });
  } catch (error) {
    throw new Failure(
      `${member} cannot get the newest snapshot of the other hosts, and nothing was changed: ${asFailure(error).problem}`,
      `correct that, or restore on the host that has it: set restore.host: ${holder} and restore.from: ${name}`,
    );
  }
}
