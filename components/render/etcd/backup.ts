import type { Spec } from "../../../config/schema/spec";
import type { BackupCredentials } from "../../../config/sources/backupCredentials";
import { assignments } from "../../text/assignments";

const minutesADay = 24 * 60;

/** Members take turns in three groups: more members do not change the times of the others. */
const groups = 3;

/**
 * When a member creates its snapshots, as `OnCalendar=` of a systemd timer.
 *
 * @param position the member's in the stack file, from 0.
 */
export function backupCalendar(intervalHours: number, position: number): string {
  const interval = intervalHours * 60;
  const first = ((position % groups) * interval) / groups;
  const hours: number[] = [];
  for (let minute = first; minute < minutesADay; minute += interval) {
    hours.push(Math.floor(minute / 60));
  }
  const twoDigits = (value: number): string => String(value).padStart(2, "0");
  return `*-*-* ${hours.map(twoDigits).join(",")}:${twoDigits(first % 60)}:00`;
}

/**
 * What the hosts with etcd know about backups: shell assignments (shared/snapshots.sh, shared/repository.sh). Empty if backups are
 * disabled.
 */
export function backupSettings(
  { enabled, keep, maxMib, keepDays, repository }: Spec["backup"],
  credentials: BackupCredentials,
): string {
  if (!enabled) return "";
  return assignments({
    ...(repository !== undefined && { ...credentials, RESTIC_REPOSITORY: repository }),
    SNAPSHOTS_KEPT: String(keep),
    SNAPSHOTS_MIB: String(maxMib),
    REPOSITORY_DAYS: String(keepDays),
  });
}
