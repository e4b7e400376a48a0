// What `kubeadm-ha adopt` learns about a running cluster: settings for the new stack file, and findings for its report. The "takeover" is
// the first `pulumi up` with that stack file: only then does anything change on the hosts.
import type { Objection } from "../../../config/common/failure";
import type { Tree } from "../../../config/common/tree";
import type { FoundCluster, FoundHost } from "./foundCluster";

/**
 * Something that the user has to know before the takeover. Some functions call it a remark. It never quotes a secret.
 * Every obstacle and every loss has a fix.
 */
export interface Finding extends Objection {
  /**
   * - `obstacle`: the cluster cannot be taken over like this.
   * - `loss`: no setting expresses it, and the takeover would end it. The user must accept that.
   * - `restart`: the first `pulumi up` restarts a program.
   * - `note`: something stays for the user to manage, or changes without a restart.
   */
  readonly kind: "obstacle" | "loss" | "restart" | "note";
  /** None for the whole cluster. */
  readonly hosts: readonly string[];
}

/** One subject of a running cluster, in the words of a stack file. */
export interface Description {
  /** A part of the stack file, with only what differs from the defaults. It has no lists of hosts. */
  readonly settings: Tree;
  /** Further keys for the hosts' entries in the stack file, by host name. */
  readonly entries?: Readonly<Record<string, Tree>>;
  /** Hosts that are not Kubernetes nodes, such as the members of an external etcd. */
  readonly hosts?: readonly FoundHost[];
  /** Entries of the stack's secrets, by secret and then by entry, as in `{ pki: { "ca.key": "…" } }`. */
  readonly secrets?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** Files of the project that the settings name, by their relative paths. None is secret. */
  readonly files?: Readonly<Record<string, string>>;
  readonly findings: readonly Finding[];
}

/** Reads one subject of a cluster, and changes nothing. */
export type Describer = (cluster: FoundCluster) => Promise<Description>;
