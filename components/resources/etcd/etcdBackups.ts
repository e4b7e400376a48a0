import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { Spec } from "../../../config/schema/spec";
import { runStep } from "../../engine/command";
import { backupCalendar } from "../../render/etcd/backup";
import { restoreId } from "../../state/restoreProgress";
import { hostLines } from "../../text/records";
import type { Host } from "../hosts/host";

/** A host with an etcd member, stacked or external. */
export interface EtcdMember {
  readonly host: Host;
  /** The Command after which it is a healthy member. */
  readonly joined: remote.Command;
}

/** What {@link EtcdBackups} need. */
export interface EtcdBackupsArgs {
  readonly spec: Spec;
  readonly members: readonly EtcdMember[];
  /** The verification of the cluster. */
  readonly verified: remote.Command;
}

/** Snapshots that the hosts with etcd create by themselves, and a warning when the newest is old. */
export class EtcdBackups extends pulumi.ComponentResource {
  /** All its steps. */
  readonly steps: readonly remote.Command[];

  constructor(name: string, args: EtcdBackupsArgs, opts: pulumi.ComponentResourceOptions) {
    super("kubeadm-ha:index:EtcdBackups", name, {}, opts);
    const { spec, members, verified } = args;
    const { backup } = spec;
    const scheduled: remote.Command[] = [];
    members.forEach(({ host, joined }, position) => {
      const previous = scheduled.at(-1);
      scheduled.push(
        runStep(
          `${host.resourceName}-schedule-backups`,
          "schedule-backups",
          host.target,
          {
            ADDRESS: host.address,
            CALENDAR: backup.enabled ? backupCalendar(backup.intervalHours, position) : "",
          },
          {
            parent: this,
            // The repository's address and password came with the certificates. After a restore the newest backup is as old as its snapshot.
            runsAgainFor: {
              REPOSITORY: backup.repository ?? "",
              RESTORED: restoreId(spec.restore),
            },
            // They run one after the other, because the first one creates the repository.
            dependsOn: [joined, previous],
            publicOutput: true,
          },
        ),
      );
    });
    const first = members.find(({ host }) => host.mode === "normal")?.host;
    if (backup.enabled && first !== undefined) {
      const checked = runStep(
        `${name}-check`,
        "check-backups",
        first.target,
        {
          MEMBERS: hostLines(members.map(({ host }) => host)),
          INTERVAL_HOURS: String(backup.intervalHours),
        },
        {
          parent: this,
          dependsOn: [verified, ...scheduled],
          publicOutput: true,
          runsAgainFor: { VERIFIED: verified.stdout },
        },
      );
      scheduled.push(checked);
    }
    this.steps = scheduled;
    this.registerOutputs();
  }
}
