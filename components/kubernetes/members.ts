import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { workersIn } from "../../config/facts/pools";
import { nodesOf } from "../../config/facts/topology";
import { podSecurityExemptions } from "../../config/profile/withProfile";
import { runStep } from "../engine/command";
import { existingEtcdParameters } from "../etcd/existingEtcd";
import type { Host, HostWithSecrets } from "../hosts/host";
import { memberLines, poolLines } from "../steps/records";
import { afterParameter, beforeParameter, rulesOf, rulesParameter } from "../turns/rules";
import type { Cluster } from "./cluster";
import { stackedIntermediate } from "./intermediateEtcd";
import type { JoinedNode } from "./join";
import { accessParameters } from "../pki/parameters";
import { fixedSettings } from "./render/fixedSettings";
import { imagesConfiguration } from "./render/kubeadm";
import { networkCheckParameters } from "./render/networkCheck";
import { metadataParameter, schedulingParameter } from "./render/nodeMetadata";

/** The nodes of the stack file, each with the identity of its machine. A worker that waits for a restore counts as one in maintenance. */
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
 * @param after the initialization, and a restore.
 * @param what a restore repeats the check: for the workers that have waited, and at its end only for Pod Security.
 */
export function checkMembers(
  cluster: Cluster,
  { host, secretsInstalled }: HostWithSecrets,
  after: readonly (remote.Command | undefined)[],
  what: "members" | "workers" | "pod-security" = "members",
): remote.Command {
  const { kubernetes, etcd } = cluster.spec;
  const exempt = podSecurityExemptions(cluster.config.spec);
  const intermediate = stackedIntermediate(cluster);
  return runStep(
    `${cluster.name}-check-${what}`,
    "check-members",
    host.target,
    {
      CLUSTER_ID: cluster.pki.clusterId,
      SETTINGS: fixedSettings(cluster.kubeadm, etcd.topology),
      MEMBERS: wantedMembers(cluster),
      KUBERNETES_VERSION: kubernetes.version,
      KUBEADM_CONFIG: imagesConfiguration(kubernetes.version, kubernetes.cluster),
      IGNORED_CHECKS: kubernetes.ignorePreflightErrors.join(" "),
      ...(exempt && { EXEMPT_NAMESPACES: exempt.join(" ") }),
      ...(what === "pod-security" && { ONLY_POD_SECURITY: "yes" as const }),
      ETCD_TOPOLOGY: etcd.topology,
      ...existingEtcdParameters(cluster.spec),
      ...accessParameters(cluster.pki.keys),
      ...(intermediate && { INTERMEDIATE_ETCD: intermediate.release }),
      ...networkCheckParameters(cluster.spec, cluster.config.cniManifest),
    },
    {
      parent: cluster.beforeJoins,
      runsAgainFor: { RESTORED: cluster.restoreId },
      dependsOn: [
        ...after,
        secretsInstalled,
        ...cluster.endpointReady,
        cluster.etcd?.membersChecked,
      ],
      publicOutput: true,
    },
  );
}

/**
 * Warns of pods that the hardened profile refuses in a restored cluster, whose namespaces have the labels of the snapshot.
 *
 * @param after all other steps, because the pod network and add-ons may bring labels.
 */
export function checkRestoredPods(
  cluster: Cluster,
  first: HostWithSecrets,
  after: readonly (remote.Command | undefined)[],
): void {
  if (cluster.restoreId === "" || podSecurityExemptions(cluster.config.spec) === undefined) return;
  checkMembers(cluster, first, after, "pod-security");
}

/** The nodes of a cluster when all have joined. */
export interface Members {
  /** The control plane that runs the steps for the whole cluster. */
  readonly first: Host;
  readonly nodes: readonly JoinedNode[];
  /** See {@link checkMembers}. */
  readonly checked: remote.Command;
}

/**
 * What makes the steps after the joins run again. Hosts that joined or were removed in a failed run change nothing else in these steps
 * if the stack file is as it was before.
 */
export function membershipOf(
  { restoreId }: Cluster,
  { checked }: Members,
): Readonly<Record<string, pulumi.Input<string>>> {
  return { CHECKED: checked.stdout, RESTORED: restoreId };
}

/**
 * Makes the Nodes and a stacked etcd's members equal to the stack file: it drains and deletes those that have left it, and sets
 * labels and taints.
 *
 * @param after what must have ended besides the joins.
 */
export function reconcileMembers(
  cluster: Cluster,
  members: Members,
  after: readonly remote.Command[],
): remote.Command {
  const { name, spec } = cluster;
  const { first, nodes } = members;
  const { rollout } = spec.kubernetes;
  const { drainSeconds, workersAtOnce } = rollout;
  const lost = lostNodes(cluster);
  const away = nodes.flatMap(({ host }) => (host.mode === "maintenance" ? [host.name] : []));
  const pools = (spec.pools ?? []).map((pool) => ({
    name: pool.name,
    limit: String(pool.workersAtOnce ?? "-"),
    workers: workersIn(spec, pool.name).join(" "),
  }));
  return runStep(
    `${name}-reconcile-members`,
    "reconcile-members",
    first.target,
    {
      ETCD_TOPOLOGY: spec.etcd.topology,
      DRAIN_SECONDS: String(drainSeconds),
      ...(workersAtOnce > 1 && { WORKERS_AT_ONCE: String(workersAtOnce) }),
      ...(pools.length > 0 && { POOLS: poolLines(pools) }),
      ...(away.length > 0 && { NODES_IN_MAINTENANCE: away.join(" ") }),
      ...(lost.length > 0 && { LOST_HOSTS: lost.join(" ") }),
      ...rulesParameter(rulesOf(spec, true)),
      ...beforeParameter(rollout),
      ...afterParameter(rollout),
      NODES: pulumi.all(nodes.map(({ uid }) => uid)).apply((uids) =>
        metadataParameter(
          nodes.map((node) => node.spec),
          uids,
        ),
      ),
      CONTROL_PLANES: schedulingParameter(spec),
    },
    {
      parent: cluster.afterJoins,
      dependsOn: [...nodes.map(({ joined }) => joined), ...after],
      runsAgainFor: membershipOf(cluster, members),
      publicOutput: true,
      showsProgress: true,
    },
  );
}

/** The names of the nodes that were given up as lost. A name stays until a node has it again, so deleting such an entry runs no step. */
function lostNodes({ state, spec, config }: Cluster): string[] {
  const former = state.registered("reconcile-members")?.["LOST_HOSTS"]?.split(" ") ?? [];
  const gone = config.lostHosts.flatMap(({ host, role }) =>
    role === "worker" || role === "control-plane" ? host.name : [],
  );
  const wanted = new Set(nodesOf(spec).map((node) => node.name));
  return [...new Set([...former, ...gone])].filter((one) => !wanted.has(one)).sort();
}
