// The checks of `kubeadm-ha status` on etcd's backups. The facts of a host with an etcd member say when the members last made a backup, in
// seconds since 1970.
import { duration } from "../terminal/duration";
import { factsOf } from "./cluster";
import type { Answers, HostFacts } from "./facts";
import { isInFuture, maxBackupAgeOf } from "./limits";
import type { Message, Observations } from "./observations";

/** Returns a message if etcd has no backup that is known to be recent enough. `status` reports it as the problem BackupTooOld. */
export function oldBackups({ spec, answers, now }: Observations): readonly string[] {
  const newest = newestBackupOf(answers, now);
  if (!spec.backup.enabled || newest === undefined) return [];
  if (newest === null) {
    return backupTimesOf(answers).length === 0
      ? ["etcd has no backup"]
      : ["the age of etcd's newest backup is unknown, because its date is in the future"];
  }
  const age = now.getTime() - newest.getTime();
  return age < maxBackupAgeOf(spec) ? [] : [`the newest backup of etcd is ${duration(age)} old`];
}

/**
 * Returns a message for each member whose last backup is dated in the future. Only etcd's present members (`cluster.etcd`) count, because
 * a removed member never makes the new backup that would correct its date.
 */
export function futureBackups({ spec, answers, cluster, now }: Observations): readonly Message[] {
  if (!spec.backup.enabled) return [];
  const times = new Map(
    allFacts(answers).flatMap(({ lastBackups = {} }) => Object.entries(lastBackups)),
  );
  return cluster.etcd.flatMap(({ name }) => {
    const time = times.get(name);
    if (time === undefined || !isInFuture(time, now)) return [];
    return {
      problem: `its last backup has a date ${duration(time * 1000 - now.getTime())} in the future`,
      fix: `when the host's clock is right, run \`kubeadm-ha ssh ${name} sudo systemctl start kubeadm-ha-backup\``,
      hosts: [name],
    };
  });
}

/** Returns the time of the newest backup that is not in the future; `null` if there is none, `undefined` if no member has answered. */
export function newestBackupOf(answers: Answers, now: Date): Date | null | undefined {
  const times = backupTimesOf(answers).filter((time) => !isInFuture(time, now));
  // `isInFuture` tolerates a few minutes, so the result is capped at `now`. Otherwise a backup could have a negative age.
  if (times.length > 0) return new Date(Math.min(Math.max(...times) * 1000, now.getTime()));
  const hasAnswer = allFacts(answers).some(({ newestBackup }) => newestBackup !== undefined);
  return hasAnswer ? null : undefined;
}

/** All reported times. A host reports the last backup of each member (`lastBackups`), or else only the newest of all (`newestBackup`). */
function backupTimesOf(answers: Answers): readonly number[] {
  return allFacts(answers).flatMap(({ lastBackups, newestBackup }) =>
    lastBackups === undefined ? (newestBackup ?? []) : Object.values(lastBackups),
  );
}

function allFacts(answers: Answers): readonly HostFacts[] {
  return [...answers.keys()].map((name) => factsOf(answers, name));
}
