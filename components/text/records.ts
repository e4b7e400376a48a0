import type { Role } from "../../config/facts/topology";
import type { HostAddress } from "../../config/schema/spec";

// Writes the lists that steps get as parameters: one line for each entry, with spaces between its columns, such as `cp1 10.0.0.1`.
// A layout is a named order of columns. components/scripts/lib/records.sh reads the lists by the same layouts.
//
// A layout must not change, for three reasons. The cluster stores its list of members in such lines. Hosts may still have the scripts of
// an earlier release. And Pulumi runs a step again if the text of a parameter changes.

/** `maintenance` for a host that no step may contact now. */
type Mode = "normal" | "maintenance";

/** A member of an external etcd, as the stack file wants it. */
export interface EtcdMemberRecord extends HostAddress {
  /** A value that changes when the machine is replaced; `-` for a host in maintenance. */
  readonly identity: string;
}

/** A node, as the stack file wants it. It extends EtcdMemberRecord only to share the name, the address and the identity. */
export interface MemberRecord extends EtcdMemberRecord {
  readonly role: Role;
  /** The node's IPv6 address. Without dual stack, the line has no such column. */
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
  /** The labels as `key=value,…`; `-` for none. */
  readonly labels: string;
  /** The taints as `key=value:effect,…`; `-` for none. */
  readonly taints: string;
}

/** Whether a control plane node runs the users' pods. */
export interface SchedulingRecord {
  readonly name: string;
  readonly scheduling: "schedulable" | "dedicated";
}

/** A pool of workers. */
export interface PoolRecord {
  readonly name: string;
  /** The pool's `workersAtOnce`; `-` if it has none. */
  readonly limit: string;
  /** The names of its workers, separated by spaces. */
  readonly workers: string;
}

/** The version of a node's kubelet. */
export interface NodeVersionRecord {
  readonly name: string;
  /** The version with a leading v, as the Node reports it. */
  readonly version: string;
}

/** A pod network that may be installed in a cluster. */
export interface PodNetworkRecord {
  readonly name: string;
  /** The namespace of the network's DaemonSet. */
  readonly namespace: string;
  /** The name of its DaemonSet. */
  readonly daemon: string;
  /** How a user removes the network. This column may contain spaces. */
  readonly removal: string;
}

/** Makes an id that a host has printed safe for a column. It replaces spaces, line breaks, and all other characters that no id contains. */
export function asWord(printed: string): string {
  return printed.replaceAll(/[^\w.-]/g, "_");
}

/** Returns a function that writes records as lines with these columns. A column whose value is `undefined` is left out. */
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
