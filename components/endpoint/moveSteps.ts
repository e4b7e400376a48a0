// The order in which a running cluster moves to another endpoint (docs/develop/design.md#moving-the-endpoint).
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import {
  formerEndpointText,
  managedFormerOf,
  specOfSeparateFormer,
} from "../../config/facts/formerLoadBalancer";
import { loadBalancerHostsOf, managedLoadBalancerOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { runStep } from "../engine/command";
import type { Host, HostWithSecrets } from "../hosts/host";
import type { Cluster } from "../kubernetes/cluster";
import { membershipOf, type Members } from "../kubernetes/members";
import { initConfiguration } from "../kubernetes/render/kubeadm";
import { apiServerNames } from "../kubernetes/render/kubeadmCluster";
import { rolloutOrder } from "../turns/order";
import { mentionPattern, type EndpointMove } from "./move";

type After = readonly (pulumi.Resource | undefined)[];

/**
 * Gives the API servers certificates for the endpoint, and then moves the nodes there. None of that needs the former endpoint.
 *
 * @returns the cluster, whose `endpointReady` now includes these steps.
 */
export function withMovedNodes(cluster: Cluster, move: EndpointMove | undefined): Cluster {
  if (move === undefined) return cluster;
  const { spec, hosts, kubeadm } = cluster;
  const controlPlanes = hosts.of(spec.controlPlanes);
  const certified = controlPlanes.map((host) =>
    runStep(
      `${host.resourceName}-certify-endpoint`,
      "certify-endpoint",
      host.target,
      {
        CLUSTER_ID: cluster.pki.clusterId,
        ADDRESS: host.address,
        KUBEADM_CONFIG: initConfiguration(kubeadm, host),
        CERTIFICATE_NAMES: apiServerNames(kubeadm).join(" "),
      },
      {
        parent: cluster.beforeJoins,
        dependsOn: [host.prepared],
        runsAgainFor: {
          ENDPOINT: kubeadm.endpoint,
          MOVE: String(move.count),
          MOVED_FROM: move.from,
        },
      },
    ),
  );
  const workers = hosts.of(spec.workers.filter((worker) => !hosts.waits(worker)));
  const after = [...certified, ...cluster.endpointReady];
  const moved = moveNodes(cluster, move, [...controlPlanes, ...workers], after);
  return { ...cluster, endpointReady: [...cluster.endpointReady, ...moved] };
}

/**
 * Moves the workers that have waited for a restore.
 *
 * @returns the last Commands.
 */
export function moveWaitingWorkers(
  cluster: Cluster,
  move: EndpointMove | undefined,
  after: remote.Command,
): readonly remote.Command[] {
  return move ? moveNodes(cluster, move, cluster.hosts.of(cluster.spec.workers), [after]) : [];
}

/** Every node must reach the endpoint before the first one uses it. */
function moveNodes(
  { spec, kubeadm, pki, turns, beforeJoins: parent }: Cluster,
  { count }: EndpointMove,
  nodes: readonly Host[],
  after: After,
): remote.Command[] {
  const run = (step: "reach-endpoint" | "use-endpoint", host: Host, dependsOn: After) =>
    runStep(
      `${host.resourceName}-${step}`,
      step,
      host.target,
      {
        CLUSTER_ID: pki.clusterId,
        ROLE: host.role === "worker" ? "worker" : "control-plane",
        ADDRESS: host.address,
        ENDPOINT: kubeadm.endpoint,
      },
      { parent, dependsOn, runsAgainFor: { MOVE: String(count) } },
    );
  const reached = nodes.map((host) => run("reach-endpoint", host, [host.prepared, ...after]));
  const order = rolloutOrder(spec, nodes);
  const moved = new Map<string, remote.Command>();
  for (const host of nodes) {
    const earlier = order.get(host.name)?.map((name) => moved.get(name)) ?? [];
    // Only the nodes that go first need an edge to every proof.
    const last = turns.take(
      host,
      "use-endpoint",
      earlier.length > 0 ? earlier : reached,
      (dependsOn) => run("use-endpoint", host, dependsOn),
    );
    moved.set(host.name, last);
  }
  return [...moved.values()].slice(-spec.kubernetes.rollout.workersAtOnce);
}

/**
 * Writes the endpoint into the cluster's own objects. A restore may bring the former one back, so the step follows it.
 *
 * @param after the initialization, and a restore.
 */
export function publishEndpoint(
  cluster: Cluster,
  move: EndpointMove | undefined,
  { host, secretsInstalled }: HostWithSecrets,
  after: After,
): remote.Command | undefined {
  if (move === undefined) return undefined;
  return runStep(
    `${cluster.name}-publish-endpoint`,
    "publish-endpoint",
    host.target,
    { CLUSTER_ID: cluster.pki.clusterId, ENDPOINT: cluster.kubeadm.endpoint },
    {
      parent: cluster.beforeJoins,
      dependsOn: [...after, secretsInstalled, ...cluster.endpointReady],
      runsAgainFor: { MOVE: String(move.count), RESTORED: cluster.restoreId },
    },
  );
}

/**
 * Waits until kube-proxy and the pod network have left the former endpoint, and names the user's objects that have not.
 *
 * @param after all other steps, because add-ons may bring the new endpoint.
 */
export function leaveEndpoint(
  cluster: Cluster,
  move: EndpointMove | undefined,
  members: Members,
  after: After,
): remote.Command | undefined {
  if (move === undefined) return undefined;
  const { spec, kubeadm } = cluster;
  const kept = formerEndpointText(spec);
  const former = kept ?? (move.from || kubeadm.endpoint);
  return runStep(
    `${cluster.name}-leave-endpoint`,
    "leave-endpoint",
    members.first.target,
    {
      ENDPOINT: kubeadm.endpoint,
      FORMER_ENDPOINT: former,
      FORMER_PATTERN: mentionPattern(former, kubeadm.endpoint),
      FORMER_ADDRESSES: formerAddresses(spec).join(" "),
    },
    {
      parent: cluster.afterJoins,
      dependsOn: after,
      publicOutput: true,
      runsAgainFor: {
        MOVE: String(move.count),
        // The plan reads KEPT.
        ...(kept !== undefined && { KEPT: "yes", ...membershipOf(cluster, members) }),
      },
    },
  );
}

/** With `hostsEntries`, the hosts do not ask DNS, and follow the stack file. */
function formerAddresses(spec: Spec): string[] {
  if (spec.network.hostsEntries) return [];
  const { virtualIp } = managedFormerOf(spec) ?? {};
  const separate = specOfSeparateFormer(spec);
  const isLeft = virtualIp !== undefined && virtualIp !== managedLoadBalancerOf(spec)?.virtualIp;
  return [
    ...(isLeft ? [virtualIp] : []),
    ...(separate ? loadBalancerHostsOf(separate).map(({ address }) => address) : []),
  ];
}
