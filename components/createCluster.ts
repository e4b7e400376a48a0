import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { ControlPlanes } from "./controlPlanes";
import { createExternalEtcd } from "./etcdCluster";
import { createLoadBalancers } from "./loadBalancer";
import { applyManifests } from "./resources/addons/manifests";
import { scheduleBackups } from "./resources/etcd/etcdBackups";
import { installClusterNetwork } from "./resources/kubernetes/clusterNetwork";
import { encryptOlderSecrets } from "./resources/kubernetes/encryption";
import { leaveEndpoint, prepareEndpoint, publishEndpoint } from "./resources/kubernetes/endpoint";
import { initializeCluster } from "./resources/kubernetes/initialize";
import { endKeyChange, publishKeys } from "./resources/kubernetes/keys";
import { checkMembers, checkRestoredPods, reconcileMembers } from "./resources/kubernetes/members";
import { restoreCluster } from "./resources/kubernetes/restore";
import { protectCluster, verifyCluster } from "./resources/kubernetes/verify";
import { beginRun, createKeys, foundationOf, prepareHosts } from "./resources/run/beginRun";
import { endRun, type Created } from "./resources/run/endRun";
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
  const restored = restoreCluster(cluster, initialized);
  const published = publishEndpoint(cluster, [initialized, restored]);
  const checked = checkMembers(cluster, [initialized, restored, published]);
  const updated = controlPlanes.update(checked);
  const trusted = publishKeys(cluster, updated);
  const joined = controlPlanes.join(trusted);
  const network = installClusterNetwork(cluster, joined);
  const members = await addWorkers(cluster, { controlPlanes: joined, checked, trusted, network });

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
  const encrypted = encryptOlderSecrets(cluster, verified);
  protectCluster(cluster, verified);

  // Pulumi starts no step after a failure, so the user's manifests come last.
  const working = [verified, ...balancersVerified, ...backups, encrypted];
  const applied = applyManifests(cluster, working);
  const left = leaveEndpoint(cluster, members, [...working, applied]);
  checkRestoredPods(cluster, members, [...working, applied]);
  return endRun(run, pki, verified, [...working, applied, left]);
}
