// Keeps the cluster's nodes equal to those of the stack file. `check-members` runs before any node changes, and `reconcile-members` removes
// nodes after the new nodes have joined.
//
// A restore brings the control plane back first. Meanwhile the workers may "wait": none of their steps is registered, not even a preflight.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { workersIn } from "../../../config/facts/pools";
import { nodesOf } from "../../../config/facts/topology";
import { podSecurityExemptions } from "../../../config/presets/withProfile";
import { runStep, type Dependencies } from "../../engine/command";
import { existingEtcdParameters } from "../../render/etcd/existingEtcd";
import { accessParameters } from "../../render/keys/parameters";
import { fixedSettings } from "../../render/kubernetes/fixedSettings";
import { imagesConfiguration } from "../../render/kubernetes/kubeadm";
import { networkCheckParameters } from "../../render/kubernetes/networkCheck";
import { metadataParameter, schedulingParameter } from "../../render/kubernetes/nodeMetadata";
import { turnRulesOf, rulesParameter, userCommandsOf } from "../../render/turns/rules";
import { removedMembers } from "../../state/removedMembers";
import { rolledBackTo } from "../../state/rollbackProgress";
import { yesIf } from "../../steps/definition";
import { memberLines, poolLines } from "../../text/records";
import { Hosts } from "../hosts/hosts";
import type { Cluster } from "./cluster";
import { stackedIntermediate } from "./intermediateEtcd";
import type { JoinedNode } from "./join";

/**
 * Lists the nodes of the stack file. The `identity` of a node's machine comes from its preflight, and reveals a replaced machine. A waiting
 * worker has had no preflight yet. Like a host in maintenance, it gets the identity `-`, which means the same machine as before.
 */
export function wantedMembers({ spec, hosts }: Cluster): pulumi.Output<string> {
  return hosts.results.apply((results) =>
    memberLines(
      nodesOf(spec).map(({ name, address, ipv6Address: ipv6 }) => {
        if (hosts.waits({ name })) return { name, address, identity: "-", role: "worker", ipv6 };
        const host = hosts.get({ name });
        return { name, address, identity: host.identity(results), role: host.role, ipv6 };
      }),
    ),
  );
}

/**
 * Compares the stack file with the running cluster before any node changes. It refuses what would break the cluster, records the wanted
 * members, and removes the entries of machines that were replaced.
 *
 * @param dependsOn the cluster's initialization, and the restore if there is one.
 * @param scope `members` is the usual check. A restore runs the step twice more: as `workers` for the workers that have waited, and at its
 *   end as `pod-security` (see {@link checkPodsIfRestored}).
 */
export function checkMembers(
  cluster: Cluster,
  dependsOn: Dependencies,
  scope: "members" | "workers" | "pod-security" = "members",
): remote.Command {
  const { host, secretsInstalled } = cluster.first;
  const { kubernetes, etcd } = cluster.spec;
  return runStep(host.forCluster, "check-members", {
    resource: `check-${scope}`,
    parameters: {
      CLUSTER_ID: cluster.pki.clusterId,
      SETTINGS: fixedSettings(cluster.kubeadm, etcd.topology),
      MEMBERS: wantedMembers(cluster),
      KUBERNETES_VERSION: kubernetes.version,
      KUBEADM_CONFIG: imagesConfiguration(kubernetes.version, kubernetes.cluster),
      IGNORED_CHECKS: kubernetes.ignorePreflightErrors.join(" "),
      EXEMPT_NAMESPACES: podSecurityExemptions(cluster.config.spec)?.join(" "),
      ONLY_POD_SECURITY: yesIf(scope === "pod-security"),
      ETCD_TOPOLOGY: etcd.topology,
      ...existingEtcdParameters(cluster.spec),
      ...accessParameters(cluster.pki.keys),
      INTERMEDIATE_ETCD: stackedIntermediate(cluster)?.release,
      ...networkCheckParameters(cluster.spec, cluster.config.cniManifest),
      ROLLBACK_FROM: kubernetes.rollback?.from,
      REMOVED: removedMembers(cluster.state, cluster.config, "check-members"),
    },
    parent: cluster.beforeJoins,
    // Pulumi's state keeps these values, and later runs read there which restore and which rollback came last.
    runsAgainFor: {
      RESTORED: cluster.restoreId,
      ROLLED_BACK_TO: rolledBackTo(cluster.state, cluster.spec),
      REMOVES_JOINERS: "yes",
    },
    dependsOn: [
      ...dependsOn,
      secretsInstalled,
      ...cluster.endpointReady,
      cluster.etcd?.membersChecked,
    ],
    publicOutput: true,
  });
}

/**
 * Warns of pods that `profile: hardened` refuses after a restore. The namespaces then have the Pod Security labels of the snapshot.
 *
 * @param dependsOn all other steps, because the pod network and add-ons may change the labels.
 */
export function checkPodsIfRestored(
  cluster: Cluster,
  { hosts }: ClusterMembers,
  dependsOn: Dependencies,
): void {
  // The check is only needed if the cluster was restored, and the profile configures Pod Security. Only then are there exemptions.
  if (cluster.restoreId === "" || podSecurityExemptions(cluster.config.spec) === undefined) return;
  checkMembers({ ...cluster, hosts }, dependsOn, "pod-security");
}

/** The nodes of a cluster when all have joined. */
export interface ClusterMembers {
  /** All hosts, with the workers that have waited for a restore. */
  readonly hosts: Hosts;
  /** The updates of the workers, and of the pod network. */
  readonly updated: readonly remote.Command[];
  readonly nodes: readonly JoinedNode[];
  /** The last step of {@link checkMembers}. */
  readonly checked: remote.Command;
}

/**
 * Returns the `runsAgainFor` that repeats a step whenever `check-members` has run, or etcd was restored. The step's parameters are not
 * enough: if a failed run has added or removed hosts, and the user then reverts the stack file, the parameters are the same as before.
 */
export function rerunTriggersOf(
  { restoreId }: Cluster,
  { checked }: ClusterMembers,
): Record<"CHECKED" | "RESTORED", pulumi.Input<string>> {
  return { CHECKED: checked.stdout, RESTORED: restoreId };
}

/**
 * Makes the Nodes and a stacked etcd's members equal to the stack file. The step drains and deletes the nodes that have left the stack
 * file, and sets labels and taints.
 */
export function reconcileMembers(cluster: Cluster, members: ClusterMembers): remote.Command {
  const { spec, first } = cluster;
  const { nodes, updated } = members;
  const nodeSpecs = nodes.map((node) => node.spec);
  const { rollout } = spec.kubernetes;
  const { drainSeconds, workersAtOnce } = rollout;
  const inMaintenance = nodes.flatMap(({ host }) =>
    host.mode === "maintenance" ? [host.name] : [],
  );
  const pools = (spec.pools ?? []).map((pool) => ({
    name: pool.name,
    limit: String(pool.workersAtOnce ?? "-"),
    workers: workersIn(spec, pool.name).join(" "),
  }));
  return runStep(first.host.forCluster, "reconcile-members", {
    parameters: {
      ETCD_TOPOLOGY: spec.etcd.topology,
      DRAIN_SECONDS: String(drainSeconds),
      WORKERS_AT_ONCE: workersAtOnce > 1 ? String(workersAtOnce) : undefined,
      POOLS: poolLines(pools),
      NODES_IN_MAINTENANCE: inMaintenance.join(" "),
      LOST_HOSTS: lostNodes(cluster).join(" "),
      ...rulesParameter(turnRulesOf(spec, { isRemoval: true })),
      ...userCommandsOf(rollout),
      NODES: pulumi
        .all(nodes.map(({ uid }) => uid))
        .apply((uids) => metadataParameter(nodeSpecs, uids)),
      CONTROL_PLANES: schedulingParameter(spec),
      REMOVED: removedMembers(cluster.state, cluster.config, "check-members"),
    },
    parent: cluster.afterJoins,
    dependsOn: [...nodes.map(({ joined }) => joined), ...updated],
    runsAgainFor: rerunTriggersOf(cluster, members),
    publicOutput: true,
    showsProgress: true,
  });
}

/**
 * Lists the nodes that were given up with `gone: true`, now or in an earlier run. A name stays in the list until a new node has it, so
 * deleting such an entry changes no parameter, and runs no step.
 */
function lostNodes({ state, spec, config }: Cluster): string[] {
  const lostBefore = state.registered("reconcile-members")?.LOST_HOSTS?.split(" ") ?? [];
  const gone = config.lostHosts.flatMap(({ host, role }) =>
    role === "worker" || role === "control-plane" ? host.name : [],
  );
  const wanted = new Set(nodesOf(spec).map((node) => node.name));
  return [...new Set([...lostBefore, ...gone])].filter((name) => !wanted.has(name)).sort();
}
