// Finds etcd's alarms in the errors that the members report, such as `memberID:123 alarm:CORRUPT`, for `kubeadm-ha status`.
import { factsOf } from "./cluster";
import type { Answers } from "./facts";
import type { Message, Observations } from "./observations";

/** An alarm of etcd, which all members report. */
export interface EtcdAlarm {
  /** Such as `NOSPACE` or `CORRUPT`. */
  readonly alarm: string;
  /** The member's id, as a decimal number. etcd names none if it cannot tell which member is at fault. */
  readonly memberId: string | undefined;
  /** The member's host, if the member has answered with its id. */
  readonly host: string | undefined;
}

/** Returns the alarms that etcd's members report, without duplicates. */
export function etcdAlarmsOf(answers: Answers): readonly EtcdAlarm[] {
  const members = [...answers.keys()].map((host) => ({ host, ...factsOf(answers, host).etcd }));
  const alarms = new Map<string, EtcdAlarm>();
  for (const error of members.flatMap(({ errors = [] }) => errors)) {
    const [, memberId, alarm] = /(?:memberID: *(\d+) +)?alarm: *(\w+)/.exec(error) ?? [];
    if (alarm === undefined) continue;
    const host = members.find(({ id }) => id !== undefined && id === memberId)?.host;
    alarms.set(`${alarm} ${memberId ?? ""}`, { alarm, memberId, host });
  }
  return [...alarms.values()];
}

/** Returns a message for each alarm, which `status` lists under the code EtcdAlarm. NOSPACE is skipped: the code EtcdSpaceLow covers it. */
export function etcdAlarmProblems({ answers }: Observations): readonly Message[] {
  return etcdAlarmsOf(answers)
    .filter(({ alarm }) => alarm !== "NOSPACE")
    .map((raised) => {
      const member = describeMember(raised);
      if (raised.alarm !== "CORRUPT") {
        return {
          problem: `etcd has raised the alarm ${raised.alarm} for ${member}`,
          fix: `see what \`kubeadm-ha logs ${raised.host ?? "HOST"} etcd\` says about the alarm`,
        };
      }
      // This fix says how to find the damaged member, so only an unknown host gets it.
      return {
        problem: `etcd refuses all writes, because the data of ${member} differ from those of the other members (alarm CORRUPT)`,
        fix:
          raised.host === undefined
            ? "find the member's host with `kubeadm-ha etcd members` and in etcd's logs, and run `kubeadm-ha repair` for that host"
            : undefined,
      };
    });
}

function describeMember({ memberId, host }: EtcdAlarm): string {
  if (host !== undefined) return `the member on ${host}`;
  // etcd's own tools show ids as hexadecimal numbers.
  return memberId === undefined ? "a member" : `the member ${BigInt(memberId).toString(16)}`;
}
