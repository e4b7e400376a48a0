// Registers the steps that set up etcd's regular backups.
import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { Part } from "../../engine/part";
import { backupCalendar } from "../../render/etcd/backup";
import { restoreId } from "../../state/restoreProgress";
import { hostLines } from "../../text/records";
import type { Host } from "../hosts/host";
import { keepState, type BackedUpCluster } from "./keepState";

/** A host with an etcd member, stacked or external. */
export interface EtcdMember {
  readonly host: Host;
  /** The Command after which the host is a healthy member. */
  readonly joined: remote.Command;
}

/**
 * Gives each host with etcd a timer that takes snapshots, and registers a check that warns if the newest snapshot is old. An etcd that the
 * user manages (`topology: existing`) gets neither.
 *
 * @param smokeTest the cluster's smoke test, after which the check runs.
 * @returns all Commands that were registered.
 */
export function scheduleBackupsIfOwnEtcd(
  cluster: BackedUpCluster,
  members: readonly EtcdMember[],
  smokeTest: remote.Command,
): remote.Command[] {
  const { backup, restore, etcd } = cluster.spec;
  const parent = new Part("EtcdBackups", `${cluster.name}-backups`, {}, { parent: cluster.parent });
  if (etcd.topology === "existing") return [];
  const scheduled: remote.Command[] = [];
  for (const [position, { host, joined }] of members.entries()) {
    // The calendar is the systemd timer's schedule. The position staggers the members' snapshots. An empty calendar removes the timer.
    const calendar = backup.enabled ? backupCalendar(backup.intervalHours, position) : "";
    const step = runStep(host, "schedule-backups", {
      parameters: { ADDRESS: host.address, CALENDAR: calendar },
      parent,
      // The step also takes a backup at once, so it runs again for a new repository. An earlier step gives the host the repository's
      // settings. The step also runs again after a restore, because the newest backup is then as old as the restored snapshot.
      runsAgainFor: { REPOSITORY: backup.repository ?? "", RESTORED: restoreId(restore) },
      // The steps run one after the other, because the first step creates the repository.
      dependsOn: [joined, scheduled.at(-1)],
      publicOutput: true,
    });
    scheduled.push(step);
  }
  const hosts = members.map(({ host }) => host);
  const first = hosts.find(({ mode }) => mode === "normal");
  if (!backup.enabled || first === undefined) return scheduled;
  const { keptKeys, options } = keepState(cluster, first.name, smokeTest);
  const checked = runStep(first.forCluster, "check-backups", {
    parameters: { MEMBERS: hostLines(hosts), INTERVAL_HOURS: String(backup.intervalHours) },
    parent,
    dependsOn: [smokeTest, ...scheduled],
    publicOutput: true,
    // Each smoke test has a new output, so the check runs again after it.
    runsAgainFor: { VERIFIED: smokeTest.stdout, KEPT_KEYS: keptKeys },
    options,
  });
  return [...scheduled, checked];
}
