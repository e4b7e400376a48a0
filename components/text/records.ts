import type { Role } from "../../config/facts/topology";
import type { HostAddress } from "../../config/schema/spec";

// The lists that steps get as parameters: a line for each entry, with spaces between its columns. The shell reads them by the same names
// (components/scripts/lib/records.sh). A layout's text must not change: the cluster stores its members in one, hosts may still have the
// scripts of an earlier release, and a step runs again when its parameters change.

/** `maintenance` for a host that no step may contact now. */
type Mode = "normal" | "maintenance";

/** A wanted member of an external etcd. */
export interface EtcdMemberRecord extends HostAddress {
  /** Changes when the machine is replaced; `-` for a host in maintenance. */
  readonly identity: string;
}

/** A wanted node. */
export interface MemberRecord extends EtcdMemberRecord {
  readonly role: Role;
  /** Only with dual stack. Without it, the line has no such column. */
  readonly ipv6?: string | undefined;
}

/** A member of an external etcd after its join. */
export interface JoinedEtcdRecord extends HostAddress {
  /** etcd's id of the member; `-` for a host in maintenance that has never joined. */
  readonly id: string;
  readonly mode: Mode;
}

/** A node after its join. */
export interface JoinedNodeRecord extends HostAddress {
  readonly role: Role;
  /** The Node's UID; `-` for a host in maintenance that has never joined. */
  readonly uid: string;
  readonly mode: Mode;
}

/** What the stack file sets on a Node. */
export interface NodeMetadataRecord extends Pick<JoinedNodeRecord, "name" | "uid"> {
  /** See `labelsOf`. */
  readonly labels: string;
  /** See `taintsOf`. */
  readonly taints: string;
}

/** Whether a control plane takes the users' pods. */
export interface SchedulingRecord {
  readonly name: string;
  readonly scheduling: "schedulable" | "dedicated";
}

/** A pool of workers. */
export interface PoolRecord {
  readonly name: string;
  /** Its `workersAtOnce`; `-` if it has none. */
  readonly limit: string;
  /** The names of its workers, separated by spaces. */
  readonly workers: string;
}

/** The version of a node's kubelet. */
export interface NodeVersionRecord {
  readonly name: string;
  /** With a leading v, as its Node has it. */
  readonly version: string;
}

/** A pod network that may be installed in a cluster. */
export interface PodNetworkRecord {
  readonly name: string;
  /** Of its DaemonSet. */
  readonly namespace: string;
  /** The name of its DaemonSet. */
  readonly daemon: string;
  /** How a user removes it. This column may contain spaces. */
  readonly removal: string;
}

/** Replaces all that no id has, so that what a host has printed cannot begin another column or another line. */
export function asWord(printed: string): string {
  return printed.replaceAll(/[^\w.-]/g, "_");
}

function layout<R extends Readonly<Partial<Record<keyof R, string | undefined>>>>(
  ...columns: readonly (keyof R)[]
): (records: readonly R[]) => string {
  return (records) =>
    records
      .map((record) => `${columns.flatMap((column) => record[column] ?? []).join(" ")}\n`)
      .join("");
}

/** Writes the layout `host`. */
export const hostLines = layout<HostAddress>("name", "address");

/** Writes the layout `member`. */
export const memberLines = layout<MemberRecord>("name", "address", "identity", "role", "ipv6");

/** Writes the layout `member` without its last two columns: the members of an external etcd have only one role. */
export const etcdMemberLines = layout<EtcdMemberRecord>("name", "address", "identity");

/** Writes the layout `joined-etcd`. */
export const joinedEtcdLines = layout<JoinedEtcdRecord>("name", "address", "id", "mode");

/** Writes the layout `joined-node`. */
export const joinedNodeLines = layout<JoinedNodeRecord>("name", "address", "role", "uid", "mode");

/** Writes the layout `node-metadata`. */
export const nodeMetadataLines = layout<NodeMetadataRecord>("name", "uid", "labels", "taints");

/** Writes the layout `scheduling`. */
export const schedulingLines = layout<SchedulingRecord>("name", "scheduling");

/** Writes the layout `pool`. */
export const poolLines = layout<PoolRecord>("name", "limit", "workers");

/** Writes the layout `node-version`. */
export const nodeVersionLines = layout<NodeVersionRecord>("name", "version");

/** Writes the layout `pod-network`. */
export const podNetworkLines = layout<PodNetworkRecord>("name", "namespace", "daemon", "removal");
