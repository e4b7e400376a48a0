// Prepares the API's endpoint, and moves a running cluster to another endpoint (docs/develop/design.md#moving-the-endpoint).
//
// A move has five steps:
// 1. `certify-endpoint`: the API servers get certificates for the new endpoint.
// 2. `reach-endpoint`: all nodes test the new endpoint.
// 3. `use-endpoint`: the nodes switch to it, each in its turn.
// 4. `publish-endpoint`: the cluster's own objects get the new endpoint.
// 5. `leave-endpoint`: the run waits until the system's pods have left the former endpoint.
//
// The steps are added for a cluster's first move (`cluster.move`), and then stay in the stack. The moves are counted, and the count
// (`MOVE`) makes all five steps run again for each further move.
import type { remote } from "@pulumi/command";

import {
  formerEndpointText,
  managedFormerBalancerOf,
  specOfSeparateFormer,
} from "../../../config/facts/formerLoadBalancer";
import { loadBalancerHostsOf, managedLoadBalancerOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { runStep, type Dependencies } from "../../engine/command";
import { initConfiguration } from "../../render/kubernetes/kubeadm";
import { apiServerNames } from "../../render/kubernetes/kubeadmCluster";
import { rolloutOrder } from "../../render/turns/order";
import { mentionPattern, type EndpointMove } from "../../state/endpointMove";
import type { Host } from "../hosts/host";
import type { Cluster } from "./cluster";
import { rerunTriggersOf, type ClusterMembers } from "./members";
import { installStaticPods } from "./staticPods";

/**
 * Registers the steps that must finish before anything uses the endpoint. These install the user's static pods, which may serve the
 * endpoint (as kube-vip does), and move the nodes there if the endpoint has changed.
 *
 * @returns the cluster, whose `endpointReady` now includes these steps.
 */
export function prepareEndpoint(cluster: Cluster): Cluster {
  const served = [...cluster.endpointReady, ...installStaticPods(cluster)];
  return { ...cluster, endpointReady: [...served, ...moveToEndpoint(cluster, served)] };
}

/** Gives the API servers certificates for the endpoint, and then moves the nodes there. None of that needs the former endpoint. */
function moveToEndpoint(cluster: Cluster, endpointServed: Dependencies): remote.Command[] {
  const { spec, hosts, kubeadm, move } = cluster;
  if (move === undefined) return [];
  const controlPlanes = hosts.of(spec.controlPlanes);
  const certified = controlPlanes.map((host) =>
    runStep(host, "certify-endpoint", {
      parameters: {
        CLUSTER_ID: cluster.pki.clusterId,
        ADDRESS: host.address,
        KUBEADM_CONFIG: initConfiguration(kubeadm, host),
        CERTIFICATE_NAMES: apiServerNames(kubeadm).join(" "),
      },
      parent: cluster.beforeJoins,
      dependsOn: [host.prepared],
      // The next run reads from these values which move was the last.
      runsAgainFor: {
        ENDPOINT: kubeadm.endpoint,
        MOVE: String(move.count),
        MOVED_FROM: move.from,
      },
    }),
  );
  // During a restore, the workers are left alone until the control plane is back (`waits`). `moveWaitingWorkers` moves them afterwards.
  const workers = hosts.of(spec.workers.filter((worker) => !hosts.waits(worker)));
  return moveNodes(
    cluster,
    move,
    [...controlPlanes, ...workers],
    [...certified, ...endpointServed],
  );
}

/**
 * After a restore, moves the workers to the new endpoint. `moveToEndpoint` has left them out, because they wait for the control plane.
 *
 * @returns the last Commands; none if the endpoint has never moved.
 */
export function moveWaitingWorkers(
  cluster: Cluster,
  networkInstalled: remote.Command,
): readonly remote.Command[] {
  const { move, hosts, spec } = cluster;
  return move ? moveNodes(cluster, move, hosts.of(spec.workers), [networkInstalled]) : [];
}

/** Registers `reach-endpoint` and `use-endpoint` for these nodes, and returns the last Commands. No node switches until all have tested. */
function moveNodes(
  { spec, kubeadm, pki, turns, beforeJoins: parent }: Cluster,
  { count }: EndpointMove,
  nodes: readonly Host[],
  endpointReady: Dependencies,
): remote.Command[] {
  const nodeStep = (step: "reach-endpoint" | "use-endpoint", host: Host, dependsOn: Dependencies) =>
    runStep(host, step, {
      parameters: {
        CLUSTER_ID: pki.clusterId,
        ROLE: host.role === "worker" ? "worker" : "control-plane",
        ADDRESS: host.address,
        ENDPOINT: kubeadm.endpoint,
      },
      parent,
      dependsOn,
      runsAgainFor: { MOVE: String(count) },
    });
  const reached = nodes.map((host) =>
    nodeStep("reach-endpoint", host, [host.prepared, ...endpointReady]),
  );
  const predecessorsByNode = rolloutOrder(spec, nodes);
  const moved = new Map<string, remote.Command>();
  for (const host of nodes) {
    const predecessors = predecessorsByNode.get(host.name)?.map((name) => moved.get(name)) ?? [];
    // Only the nodes that go first must depend on every `reach-endpoint`. The other nodes wait for their predecessors.
    const turnAfter = predecessors.length > 0 ? predecessors : reached;
    const last = turns.take(host, "use-endpoint", turnAfter, (dependsOn) =>
      nodeStep("use-endpoint", host, dependsOn),
    );
    moved.set(host.name, last);
  }
  // Each earlier node is a direct or indirect dependency of one of the last `workersAtOnce` nodes, so later steps only wait for those.
  return [...moved.values()].slice(-spec.kubernetes.rollout.workersAtOnce);
}

/**
 * Writes the endpoint into the cluster's own objects. A restore may bring the former endpoint back, so the step follows the restore.
 *
 * @param initialized the cluster's initialization, and the restore if there is one.
 */
export function publishEndpointIfMoved(
  cluster: Cluster,
  initialized: Dependencies,
): remote.Command | undefined {
  const { move } = cluster;
  const { host, secretsInstalled } = cluster.first;
  if (move === undefined) return undefined;
  return runStep(host.forCluster, "publish-endpoint", {
    parameters: { CLUSTER_ID: cluster.pki.clusterId, ENDPOINT: cluster.kubeadm.endpoint },
    parent: cluster.beforeJoins,
    dependsOn: [...initialized, secretsInstalled, ...cluster.endpointReady],
    runsAgainFor: { MOVE: String(move.count), RESTORED: cluster.restoreId },
  });
}

/**
 * Waits until kube-proxy and the pod network have left the former endpoint, and warns of the user's objects that still mention it.
 *
 * @param dependsOn all other steps, because the new endpoint may only reach some pods through an add-on's manifest.
 */
export function leaveEndpointIfMoved(
  cluster: Cluster,
  members: ClusterMembers,
  dependsOn: Dependencies,
): remote.Command | undefined {
  const { spec, kubeadm, move, first } = cluster;
  if (move === undefined) return undefined;
  // The user keeps the old endpoint running with the section `formerLoadBalancer`. `keptEndpoint` is undefined without that section.
  const keptEndpoint = formerEndpointText(spec);
  const former = keptEndpoint ?? (move.from || kubeadm.endpoint);
  return runStep(first.host.forCluster, "leave-endpoint", {
    parameters: {
      ENDPOINT: kubeadm.endpoint,
      FORMER_ENDPOINT: former,
      FORMER_PATTERN: mentionPattern(former, kubeadm.endpoint),
      FORMER_ADDRESSES: formerAddresses(spec).join(" "),
    },
    parent: cluster.afterJoins,
    dependsOn,
    publicOutput: true,
    runsAgainFor: {
      MOVE: String(move.count),
      // KEPT tells the next run's plan that the stack file still had the former load balancer. While that is kept, the step repeats after
      // each check of the members and each restore.
      ...(keptEndpoint !== undefined && { KEPT: "yes", ...rerunTriggersOf(cluster, members) }),
    },
  });
}

/**
 * Returns the addresses that only the former load balancers have, so that the step can check that DNS no longer leads there. The list is
 * empty with `hostsEntries`, because the hosts then find the endpoint in /etc/hosts.
 */
function formerAddresses(spec: Spec): string[] {
  if (spec.network.hostsEntries) return [];
  const { virtualIp } = managedFormerBalancerOf(spec) ?? {};
  const separateFormerSpec = specOfSeparateFormer(spec);
  const abandonsVirtualIp =
    virtualIp !== undefined && virtualIp !== managedLoadBalancerOf(spec)?.virtualIp;
  return [
    ...(abandonsVirtualIp ? [virtualIp] : []),
    ...(separateFormerSpec
      ? loadBalancerHostsOf(separateFormerSpec).map(({ address }) => address)
      : []),
  ];
}
