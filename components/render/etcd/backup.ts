// Builds the schedule and the settings of etcd's backups, for the hosts that have an etcd member.
import type { Spec } from "../../../config/schema/spec";
import type { BackupCredentials } from "../../../config/sources/backupCredentials";
import { assignments } from "../../text/assignments";

const minutesADay = 24 * 60;

/** Members take their snapshots in three staggered groups. The number is fixed, so that a new member does not change the others' times. */
const groups = 3;

/**
 * Returns when a member takes its snapshots, as `OnCalendar=` of a systemd timer. Every 6 hours, the second member gets `02,08,14,20:00`.
 *
 * @param position the member's position in the stack file, from 0.
 */
export function backupCalendar(intervalHours: number, position: number): string {
  const intervalMinutes = intervalHours * 60;
  // The day's first snapshot is taken 0, 1/3 or 2/3 of the interval after midnight.
  const firstMinute = ((position % groups) * intervalMinutes) / groups;
  const hours: number[] = [];
  for (let minute = firstMinute; minute < minutesADay; minute += intervalMinutes) {
    hours.push(Math.floor(minute / 60));
  }
  const twoDigits = (value: number): string => String(value).padStart(2, "0");
  return `*-*-* ${hours.map(twoDigits).join(",")}:${twoDigits(firstMinute % 60)}:00`;
}

/**
 * Builds the shell assignments that the backup scripts read (snapshots.sh and repository.sh). The text is empty if backups are disabled.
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
