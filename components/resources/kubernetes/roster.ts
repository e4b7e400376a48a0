// Publishes the roster, the list of the control plane nodes, etcd hosts and load balancers that belong to the cluster. A machine that
// drops off the list stands down (docs/develop/design.md#standing-down).
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { runStep, type Dependencies, type StepInputs } from "../../engine/command";
import { rosterServers } from "../../render/hosts/roster";
import { onlyOnce } from "../etcd/restore";
import { removedHostsOf } from "../hosts/removedHosts";
import type { Cluster } from "./cluster";

/**
 * Lists the hosts of the stack file.
 *
 * @param membersRemoved the steps after which no other host is a Node or an etcd member. Until then, the quorum may depend on such a host.
 */
export function publishRoster(cluster: Cluster, membersRemoved: Dependencies): remote.Command {
  return runStep(cluster.first.host.forCluster, "publish-roster", {
    parameters: rosterParameters(cluster, []),
    parent: cluster.afterJoins,
    dependsOn: membersRemoved,
  });
}

/**
 * Replaces the snapshot's roster at once, because the lost machines may return at any time. The hosts that this run has yet to drain stay on
 * the list.
 *
 * @param restored the restore's last step; `undefined` without a restore.
 */
export function replaceRosterIfRestored(
  cluster: Cluster,
  restored: remote.Command | undefined,
): remote.Command | undefined {
  if (restored === undefined) return undefined;
  const { spec, state, config, first } = cluster;
  const leaving = removedHostsOf(state, config).map(({ name }) => name);
  return runStep(first.host.forCluster, "publish-roster", {
    resource: "restore-roster",
    parameters: { ...rosterParameters(cluster, leaving), ONCE_PER_RESTORE: "yes" },
    parent: cluster.beforeJoins,
    dependsOn: [restored],
    options: onlyOnce(state, spec.restore),
  });
}

function rosterParameters(
  cluster: Cluster,
  leaving: readonly string[],
): StepInputs<"publish-roster"> {
  return {
    CLUSTER_ID: cluster.pki.clusterId,
    MEMBERS: rosterMembers(cluster, leaving),
    SERVERS: rosterServers(cluster.spec),
    RESTORE: cluster.restoreId,
  };
}

/** A host in maintenance keeps its line of the last roster, unless a restore has left it behind. A load balancer has no data to miss. */
function rosterMembers(
  { hosts, state, restoreId }: Cluster,
  leaving: readonly string[],
): pulumi.Output<string> {
  const { MEMBERS = "", RESTORE = "" } = state.applied("publish-roster") ?? {};
  const lastLineOf = (name: string): string[] =>
    MEMBERS.split("\n").filter((line) => line.startsWith(`${name} `));
  const listed = hosts.of(hosts.machines.filter(({ role }) => role !== "worker"));
  return hosts.results.apply((results) => {
    const lines = listed.flatMap((host) => {
      if (host.mode === "normal") return `${host.name} ${host.address} ${host.identity(results)}`;
      return RESTORE === restoreId || host.role === "load-balancer" ? lastLineOf(host.name) : [];
    });
    return [...lines, ...leaving.flatMap(lastLineOf)].sort().join("\n");
  });
}
