import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { ControlPlanes } from "./controlPlanes";
import { createExternalEtcd } from "./etcdCluster";
import { createLoadBalancers } from "./loadBalancer";
import { applyManifests } from "./resources/addons/manifests";
import { scheduleBackups } from "./resources/etcd/etcdBackups";
import { dismissFormerHosts } from "./resources/hosts/firewall";
import { firstAvailable } from "./resources/hosts/host";
import type { Cluster } from "./resources/kubernetes/cluster";
import { installClusterNetwork } from "./resources/kubernetes/clusterNetwork";
import { encryptOlderSecrets } from "./resources/kubernetes/encryption";
import { leaveEndpoint, prepareEndpoint, publishEndpoint } from "./resources/kubernetes/endpoint";
import { guardApiServers } from "./resources/kubernetes/etcdGuards";
import { useLoadBalancer } from "./resources/kubernetes/failover";
import { initializeCluster } from "./resources/kubernetes/initialize";
import type { JoinedNode } from "./resources/kubernetes/join";
import { endKeyChange, publishKeys } from "./resources/kubernetes/keys";
import {
  checkMembers,
  checkRestoredPods,
  reconcileMembers,
  type Members,
} from "./resources/kubernetes/members";
import { restoreCluster } from "./resources/kubernetes/restore";
import { protectCluster, verifyCluster } from "./resources/kubernetes/verify";
import { beginRun, createKeys, foundationOf, prepareHosts } from "./resources/run/beginRun";
import { endRun, type Created } from "./resources/run/endRun";
import { rollbackMode } from "./state/rollbackProgress";
import type { StackState } from "./state/state";
import { addWorkers } from "./workerNode";

/**
 * The order of a run. Each phase waits for the Commands that it is given, and for nothing else.
 *
 * @param name that of the cluster's component. The names of all resources begin with it. They are their identity in every state, and
 *   must not change.
 * @param state see `readState`.
 */
export async function createCluster(
  name: string,
  config: ClusterConfig,
  state: StackState,
  parent: pulumi.Resource,
): Promise<Created> {
  // Kubernetes needs keys, prepared hosts, etcd and an endpoint.
  const run = await beginRun(name, config, state, parent);
  const pki = createKeys(run);
  const hosts = await prepareHosts(run, pki);
  const balancers = createLoadBalancers(run, pki, hosts);
  const etcd = createExternalEtcd(run, pki, hosts, balancers.configured);
  const foundation = foundationOf(run, { pki, hosts, etcd, endpointReady: balancers.configured });
  const controlPlanes = new ControlPlanes(foundation, run);
  const cluster = prepareEndpoint(controlPlanes.cluster);

  // The cluster is created, taken over or restored. Then its nodes are updated, and new nodes join.
  const initialized = initializeCluster(cluster);
  const restored = restoreCluster(cluster, initialized, (after) =>
    controlPlanes.rollBackInPlace(after),
  );
  const published = publishEndpoint(cluster, [initialized, restored]);
  const checked = checkMembers(cluster, [initialized, restored, published]);
  const changeNodes = rollbackMode(state, config.spec) === "in-turns" ? rollBackNodes : updateNodes;
  const { trusted, joined, workers } = await changeNodes(cluster, controlPlanes, checked);
  const members = { ...workers, nodes: [...joined, ...workers.nodes] };

  // Members that have left the stack file are removed. Those of etcd go when no API server uses them.
  const reconciled = reconcileMembers(cluster, members);
  const etcdReconciled = etcd?.reconcileMembers([trusted]);
  const rekeyed = endKeyChange(cluster, joined, reconciled);
  const settled = controlPlanes.applyOwnSettings(joined, rekeyed);
  const kubelets = controlPlanes.verifyKubelets(settled);

  // The run proves that the cluster works, and that it has backups.
  const verified = verifyCluster(cluster, members, [settled, kubelets], etcdReconciled);
  const balancersVerified = balancers.verify(joined, verified);
  const backups = scheduleBackups(cluster, etcd?.members ?? joined, verified);
  const guarded = guardApiServers(cluster, verified);
  const encrypted = encryptOlderSecrets(cluster, verified);
  protectCluster(cluster, verified);

  // Pulumi starts no step after a failure, so the user's manifests come last.
  const working = [verified, ...balancersVerified, ...backups, ...guarded, encrypted];
  const applied = applyManifests(cluster, working);
  const left = leaveEndpoint(cluster, members, [...working, applied]);
  checkRestoredPods(cluster, members, [...working, applied]);
  const done = [...working, applied, left];
  const dismissed = await dismissFormerHosts(members.hosts.machines, done);
  return endRun(run, pki, verified, [...done, ...dismissed]);
}

/** How far a run has come when all nodes are updated and have joined. */
interface ChangedNodes {
  /** The control planes are updated, and the cluster's objects have the present keys. */
  readonly trusted: remote.Command;
  /** The control planes. */
  readonly joined: readonly JoinedNode[];
  readonly workers: Members;
}

/** The usual order: the control planes, then kube-proxy, then the workers. So nothing is newer than an API server. */
async function updateNodes(
  cluster: Cluster,
  controlPlanes: ControlPlanes,
  checked: remote.Command,
): Promise<ChangedNodes> {
  // The steps of a rollback that has ended only stay in the state.
  const updated = controlPlanes.update(controlPlanes.rollBackKubelets(checked));
  const trusted = publishKeys(cluster, updated);
  const joined = controlPlanes.join(trusted);
  // A host runs one step at a time, and the network must not hold up the first join, for which the next control plane waits.
  // In a restore it waits for all joins, so that its failure leaves no control plane behind.
  const awaited = cluster.spec.restore ? joined : [firstAvailable(joined)];
  const installed = installClusterNetwork(
    cluster,
    awaited.map((node) => node.joined),
  );
  const network = useLoadBalancer(cluster, joined, installed);
  return { trusted, joined, workers: await addWorkers(cluster, { checked, trusted, network }) };
}

/** The same steps in reverse, for the same reason: kube-proxy, then all kubelets, then the control planes' static pods. */
async function rollBackNodes(
  cluster: Cluster,
  controlPlanes: ControlPlanes,
  checked: remote.Command,
): Promise<ChangedNodes> {
  const network = installClusterNetwork(cluster, [checked, ...cluster.hosts.prepared]);
  const kubelets = controlPlanes.rollBackKubelets(network);
  const workers = await addWorkers(cluster, { checked, trusted: kubelets, network: kubelets });
  const trusted = publishKeys(cluster, controlPlanes.update(kubelets, workers.updated));
  const joined = controlPlanes.join(trusted);
  const updated = [...workers.updated, useLoadBalancer(cluster, joined, trusted)];
  return { trusted, joined, workers: { ...workers, updated } };
}
