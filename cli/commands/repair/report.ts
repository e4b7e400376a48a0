// The types of the JSON that `kubeadm-ha repair --json` prints.
import type { Difference } from "../drift/hostAnswer";
import type { Finding } from "../status/diagnosis";

/** The state of a copy of etcd's data on a host: a member's database, or a snapshot. */
export interface EtcdCopy {
  readonly host: string;
  /** The value of `restore.from` that selects this copy; `null` if the host has not answered. */
  readonly from: string | null;
  readonly state: "intact" | "damaged" | "empty" | "unchecked" | "unanswered";
  /** etcd's revision, or "0" if it is unknown. It is a string, because it may be too large for a JSON number. */
  readonly revision: string;
}

/** The stack file's section `restore`. */
export interface RestoreSection {
  readonly from: string;
  readonly host: string;
  readonly reason: string;
}

/** What `kubeadm-ha repair --json` prints. The repair fills it while it works, so a failure keeps what has happened before. */
export interface RepairReport {
  readonly host: string;
  /** `planned` is the result of a dry run that has found something to do. */
  state: "healthy" | "planned" | "repaired" | "failed";
  readonly findings: Finding[];
  /** What `kubeadm-ha drift` shows for the host, without the diffs. */
  readonly differences: Omit<Difference, "diff">[];
  readonly actions: { readonly name: string; readonly text: string; done: boolean }[];
  /** The pods whose `emptyDir` the kubelet deletes when it works again, as `namespace/name`. */
  lostEmptyDirs: readonly string[];
  /** The directories on the host that have the files which repairs have put aside. */
  readonly putAside: string[];
  /** Only there if etcd has no quorum. `restore` is `null` if no host has intact data. */
  withoutQuorum?: {
    readonly copies: readonly EtcdCopy[];
    readonly restore: RestoreSection | null;
  };
  failure: { readonly problem: string; readonly fix: string | null } | null;
}

/** The report of a repair that has not begun. */
export function emptyReport(host: string): RepairReport {
  return {
    host,
    state: "failed",
    findings: [],
    differences: [],
    actions: [],
    lostEmptyDirs: [],
    putAside: [],
    failure: null,
  };
}
