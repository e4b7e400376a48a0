// Finds the hosts that `kubeadm-ha release` hands over to plain kubeadm. It refuses during a run, or if the list of hosts is not applied.
import { Failure } from "../../../config/common/failure";
import { hostEntriesOf, type HostEntry } from "../../../config/facts/topology";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { appliedHosts, stepParameter } from "../../shared/project/appliedHosts";
import type { ClusterState } from "../../shared/project/state";

/** The hosts of a release, and the cluster that they must belong to. */
export interface ReleasedHosts {
  readonly clusterId: string;
  readonly entries: readonly HostEntry[];
}

/**
 * Returns all hosts that `pulumi destroy` would erase. None may be left out, or it would be erased while it is still a member.
 *
 * @throws Failure if a host is in maintenance, or if the settings and the state have different hosts.
 */
export function hostsToRelease(
  { spec, lostHosts }: Pick<StackSettings, "spec" | "lostHosts">,
  state: ClusterState,
): ReleasedHosts {
  const entries = hostEntriesOf(spec);
  const inMaintenance = entries.filter(({ host }) => host.maintenance).map(({ host }) => host.name);
  if (inMaintenance.length > 0) {
    throw new Failure(`in maintenance: ${inMaintenance.join(", ")}; nothing was changed`, {
      fix: "remove `maintenance: true`, or set `gone: true` for a lost host, and run `pulumi up`",
    });
  }

  // A step's standard input has its parameters, such as HOST_NAME and CLUSTER_ID.
  const teardowns = state.resources
    .filter(({ type, name }) => type === "command:remote:Command" && name.endsWith("-teardown"))
    .map(({ inputs }) => String(inputs["stdin"]));
  // A host with `gone: true` (`lostHosts`) keeps its teardown in the state. Once a run has removed the host's other steps, that teardown
  // can no longer erase anything, so the comparison leaves it out.
  const preparedHosts = appliedHosts(state);
  const givenUpNames = lostHosts
    .map(({ host }) => host.name)
    .filter((name) => !preparedHosts.has(name));
  const inState = teardowns
    .map((stdin) => stepParameter(stdin, "HOST_NAME"))
    .filter((name) => !givenUpNames.includes(name));
  const inSettings = entries.map(({ host }) => host.name);
  const differing = [
    ...inState.filter((name) => !inSettings.includes(name)),
    ...inSettings.filter((name) => !inState.includes(name)),
  ];
  if (differing.length > 0) {
    throw new Failure(
      `the settings and the last run differ in these hosts: ${differing.join(", ")}; nothing was changed`,
      "run `pulumi up`, or undo that change of the settings",
    );
  }
  // All teardowns have the same cluster id.
  return { clusterId: stepParameter(teardowns[0] ?? "", "CLUSTER_ID"), entries };
}

/**
 * Refuses while `pulumi up` is running. A host only knows of a run while a step runs there, but the state lists all pending operations.
 *
 * @param exported what `pulumi stack export` prints.
 * @throws Failure if there is a pending operation.
 */
export function refuseRunUnderWay(exported: string): void {
  const { deployment } = JSON.parse(exported) as {
    deployment?: { pending_operations?: readonly unknown[] };
  };
  if ((deployment?.pending_operations ?? []).length === 0) return;
  throw new Failure("a run of Pulumi is under way, or was killed; nothing was changed", {
    fix: "wait until it has ended; if it was killed, run `pulumi cancel`, `pulumi refresh --clear-pending-creates` and `pulumi up`",
  });
}
