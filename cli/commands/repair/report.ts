// The types of the JSON that `kubeadm-ha repair --json` prints.
import type { Difference } from "../../shared/drift/hostAnswer";
import type { PartFault } from "../../shared/health/diagnosis";
import type { PrintedProblem } from "../../shared/health/problems";
import type { EtcdCopy } from "../../shared/hosts/etcdCopies";

/** The section `restore` that the repair suggests for the stack file, to restore etcd from one of the copies. */
export interface RestoreSection {
  readonly from: string;
  readonly host: string;
  readonly reason: string;
}

/** What `kubeadm-ha repair --json` prints. The repair fills it in as it works, so a failed repair still reports what it has done. */
export interface RepairReport {
  readonly host: string;
  /** `planned` is the result of a dry run that has found something to do. */
  state: "healthy" | "planned" | "repaired" | "failed";
  /** What the diagnosis of the host has found. */
  readonly findings: PartFault[];
  /** The problems that `kubeadm-ha status` had for the host when the repair last asked. */
  problems: readonly PrintedProblem[];
  /** What `kubeadm-ha drift` shows for the host, without the diffs. */
  readonly differences: Omit<Difference, "diff">[];
  /** The planned actions in their order, each with its description for the user, and whether it was carried out. */
  readonly actions: { readonly name: string; readonly text: string; done: boolean }[];
  /** The pods whose `emptyDir` the kubelet deletes when it works again, as `namespace/name`. */
  lostEmptyDirs: readonly string[];
  /** The directories on the host into which repairs have moved files instead of deleting them. */
  readonly putAside: string[];
  /** Only there if etcd has no quorum. `restore` is `null` if no host has intact data. */
  withoutQuorum?: {
    readonly copies: readonly EtcdCopy[];
    readonly restore: RestoreSection | null;
  };
  failure: { readonly problem: string; readonly fix: string | null } | null;
}

/** Returns the report with which a repair begins. Its state is `failed` until the repair sets another. */
export function emptyReport(host: string): RepairReport {
  return {
    host,
    state: "failed",
    findings: [],
    problems: [],
    differences: [],
    actions: [],
    lostEmptyDirs: [],
    putAside: [],
    failure: null,
  };
}
