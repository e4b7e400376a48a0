// Computes once what all parts of a plan need: the state, the stack file, the hosts that come and go, and whether a restore is under way.
import { etcdMembersOf, loadBalancerHostsOf } from "../../config/facts/topology";
import { restoreId } from "../state/restoreProgress";
import { rollbackMode, type RollbackMode } from "../state/rollbackProgress";
import type { StackState } from "../state/state";
import { membersOf, namesOf, type Members } from "./members";
import type { Wanted } from "./wanted";

/** What every part of a plan looks at. `Members` adds the lists of hosts, such as `stayingHosts`. */
export interface Situation extends Members {
  /** What earlier runs have applied. */
  readonly state: StackState;
  /** What the stack file asks for. */
  readonly wanted: Wanted;
  /** Whether the stack has created its cluster, or has taken it over. */
  readonly clusterExists: boolean;
  /** Whether the stack file asks for a restore that has not replaced etcd's data yet. */
  readonly replacesEtcdData: boolean;
  /** Whether the stack file asks for a restore whose smoke test has not passed yet. This stays true after etcd's data are replaced. */
  readonly isRestoring: boolean;
  /** How this run rolls Kubernetes back: node by node, or as a part of a restore; `undefined` if it does not. */
  readonly rollback: RollbackMode | undefined;
  /** The names of the nodes that keep their machines and are not in maintenance (`stayingHosts`), control plane nodes first. */
  readonly stayingNodeNames: readonly string[];
  /** For each service, whether only one of the staying hosts runs it. The API is unavailable while such a service restarts. */
  readonly hasOnlyOne: Readonly<Record<"apiServer" | "etcd" | "loadBalancer", boolean>>;
}

/** Compares the hosts, and finds out whether there is a cluster and a restore. */
export function situationOf(state: StackState, wanted: Wanted): Situation {
  const { spec } = wanted;
  const members = membersOf(state, wanted);
  const stayingNames = new Set(members.stayingHosts.map(({ host }) => host.name));
  const hasOneStayingHost = (hosts: readonly { readonly name: string }[]): boolean =>
    hosts.filter(({ name }) => stayingNames.has(name)).length === 1;
  // The step `restore` and the smoke test get the restore's id as a parameter. So a step has yet to do its part of the restore if it last
  // succeeded with another id, or none.
  const isPending = (lastRestoreId: string | undefined): boolean =>
    spec.restore !== undefined && lastRestoreId !== restoreId(spec.restore);
  const replacesEtcdData = isPending(state.applied("restore")?.RESTORE);
  return {
    ...members,
    state,
    wanted,
    clusterExists: state.applied("init") !== undefined,
    replacesEtcdData,
    isRestoring: replacesEtcdData || isPending(state.applied("verify")?.RESTORED),
    rollback: rollbackMode(state, spec),
    stayingNodeNames: namesOf(members.stayingHosts, "control-plane", "worker"),
    hasOnlyOne: {
      apiServer: hasOneStayingHost(spec.controlPlanes),
      etcd: hasOneStayingHost(etcdMembersOf(spec)),
      loadBalancer: hasOneStayingHost(loadBalancerHostsOf(spec)),
    },
  };
}

/** Returns the versions that earlier runs have applied to the staying control plane nodes, and to the members of an external etcd. */
export function runningVersions({
  state,
  stayingHosts,
}: Situation): Record<"kubernetes" | "etcd", string[]> {
  return {
    kubernetes: namesOf(stayingHosts, "control-plane").flatMap(
      (name) => state.applied(`${name}-update`)?.KUBERNETES_VERSION ?? [],
    ),
    etcd: namesOf(stayingHosts, "etcd").flatMap(
      (name) => state.applied(`${name}-join`)?.ETCD_VERSION ?? [],
    ),
  };
}
