import { Failure } from "../../../config/common/failure";

const units = { s: 1, m: 60, h: 3600, d: 86_400 } as const;

/**
 * Reads a length of time on the command line, such as `90s`, `10m`, `8h` or `30d`.
 *
 * @param option the option's name, for the error message.
 */
export function secondsIn(text: string, option: string): number {
  const [, count, unit] = /^(\d{1,9})([smhd])$/.exec(text) ?? [];
  if (count === undefined) throw new Failure(`${option} ${text}: write 90s, 10m, 8h or 30d`);
  return Number(count) * units[unit as keyof typeof units];
}
