// Parses and formats the list that `kubeadm-ha etcd members` prints.
import type { HostAddress } from "../../../config/schema/spec";
import { table } from "../../shared/terminal/table";

/** What is known about a member of etcd. Whatever the member does not report is `null`. */
export interface Member {
  readonly name: string;
  readonly address: string;
  /** The member's id in hexadecimal, as etcdctl takes it. */
  readonly id: string | null;
  /** `unhealthy`: the member runs, but answers no read. `absent`: the host is in the stack, but etcd does not list it. */
  readonly state: "healthy" | "unhealthy" | "unreachable" | "absent";
  readonly role: "leader" | "follower" | "learner" | null;
  /** Whether the stack has the member's host. */
  readonly inStack: boolean;
  readonly version: string | null;
  /** The size of the member's database. */
  readonly bytes: number | null;
  /** The size that a defragmentation would leave. */
  readonly bytesInUse: number | null;
  readonly quotaBytes: number | null;
  /** Such as `NOSPACE`. */
  readonly alarms: readonly string[];
}

/** A line `status ADDRESS HEALTH QUOTA USED FIELDS`, which the step `list-etcd-members` prints for each member that answers. */
interface StatusLine {
  readonly isHealthy: boolean;
  readonly quota: string;
  readonly used: string;
  /** The output of `etcdctl endpoint status -w fields`. Its JSON output is of no use: JavaScript's numbers would round the 64-bit ids. */
  readonly fields: ReadonlyMap<string, string>;
}

/**
 * Parses the output of the step `list-etcd-members`. The result has every member that the stack or etcd knows of.
 *
 * @param hosts the hosts that should have a member according to the stack file.
 */
export function membersIn(printed: string, hosts: readonly HostAddress[]): readonly Member[] {
  const listed = listedMembersIn(printed);
  const statusLines = statusLinesIn(printed);
  // An alarm looks like `memberID:123 alarm:NOSPACE`. Ids are decimal in alarms and status lines, but hexadecimal in etcd's member list.
  const alarms = [...printed.matchAll(/memberID:(\d+)\s+alarm:(\w+)/g)];
  const names = new Map(hosts.map(({ name, address }) => [address, name]));
  return [...new Set([...names.keys(), ...listed.keys()])].map((address): Member => {
    const listEntry = listed.get(address);
    const status = statusLines.get(address);
    const field = (name: string): string | undefined => status?.fields.get(name);
    const id = listEntry?.id ?? hexadecimal(field("MemberID"));
    const alarmNames = alarms
      .filter(([, memberId]) => hexadecimal(memberId) === id)
      .map(([, , name = ""]) => name);
    const isLearner = (listEntry?.learner ?? field("IsLearner")) === "true";
    // Without quorum the member list is empty, which does not show that any member is absent.
    const isAbsent = listed.size > 0 && listEntry === undefined;
    return {
      name: names.get(address) ?? listEntry?.name ?? "-",
      address,
      id,
      state: isAbsent ? "absent" : stateOf(status),
      role: isLearner ? "learner" : voterRoleOf(id, field("Leader")),
      inStack: names.has(address),
      version: field("Version") ?? null,
      bytes: numberOf(field("DBSize")),
      bytesInUse: numberOf(status?.used),
      quotaBytes: numberOf(status?.quota),
      alarms: [...new Set(alarmNames)],
    };
  });
}

/** Reads etcd's own list, by address: a line `member ID NAME PEER-URL IS-LEARNER` for each member. Without quorum, etcd gives no list. */
function listedMembersIn(
  printed: string,
): ReadonlyMap<string, Record<"id" | "name" | "learner", string | undefined>> {
  const lines = [
    ...printed.matchAll(/^member (\S+) (\S+) https?:\/\/([^\s:]+)\S* (true|false)$/gm),
  ];
  return new Map(
    lines.map(([, id, name, address = "", learner]) => [address, { id, name, learner }]),
  );
}

/** Tells the leader from a follower. `leaderId` is the decimal id of the leader, or "0" if the member knows of no leader. */
function voterRoleOf(id: string | null, leaderId = "0"): Member["role"] {
  if (leaderId === "0") return null;
  return hexadecimal(leaderId) === id ? "leader" : "follower";
}

function statusLinesIn(printed: string): ReadonlyMap<string, StatusLine> {
  return new Map(
    [...printed.matchAll(/^status (\S+) (\S+) (\S+) (\S+) (.*)$/gm)].map(
      ([, address = "", health, quota = "", used = "", rest = ""]) => {
        // The fields look like `"Version" : "3.6.4"` or `"DBSize" : 20480`, and are separated by tabs.
        const pairs = [...rest.matchAll(/"(\w+)" : "?([^\t"]*)/g)];
        const fields = new Map(pairs.map(([, name = "", value = ""]) => [name, value]));
        return [address, { isHealthy: health === "healthy", quota, used, fields }];
      },
    ),
  );
}

function stateOf(status: StatusLine | undefined): Member["state"] {
  if (status === undefined) return "unreachable";
  return status.isHealthy ? "healthy" : "unhealthy";
}

function hexadecimal(decimal: string | undefined): string | null {
  return decimal === undefined ? null : BigInt(decimal).toString(16);
}

function numberOf(text = ""): number | null {
  return /^\d+$/.test(text) ? Number(text) : null;
}

/** Formats the members as a table. */
export function memberTable(members: readonly Member[]): string {
  const size = (bytes: number | null): string =>
    bytes === null ? "-" : `${Math.round(bytes / 1024 ** 2)} MiB`;
  return table([
    ["NAME", "ADDRESS", "ID", "STATE", "ROLE", "VERSION", "SIZE", "IN USE", "QUOTA", "ALARMS"],
    ...members.map((member) => [
      member.inStack ? member.name : `${member.name} (not in the stack)`,
      member.address,
      member.id ?? "-",
      member.state,
      member.role ?? "-",
      member.version ?? "-",
      ...[member.bytes, member.bytesInUse, member.quotaBytes].map(size),
      member.alarms.join(", ") || "-",
    ]),
  ]);
}
