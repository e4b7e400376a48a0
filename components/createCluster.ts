// The order of a run. A Command is the Pulumi resource that runs one step on one host. Most functions here register Commands, take the
// Commands to wait for as their last arguments, and return those that later steps can wait for. These dependencies are the whole schedule.
//
// A first creation comes down to this: keys, hosts, LoadBalancer, EtcdCluster, `kubeadm init`, each ControlPlaneNode, the pod network,
// each WorkerNode, and the smoke test. The other calls register nothing, or steps that find nothing to do, until a running cluster changes.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { specOfSeparateFormer } from "../config/facts/formerLoadBalancer";
import { ControlPlaneNode } from "./controlPlaneNode";
import { inBatches } from "./engine/batches";
import { EtcdCluster } from "./etcdCluster";
import { LoadBalancer } from "./loadBalancer";
import { rolloutOrder } from "./render/turns/order";
import { extendIngress } from "./resources/addons/ingress";
import { applyManifests } from "./resources/addons/manifests";
import { scheduleBackups } from "./resources/etcd/etcdBackups";
import { dismissFormerHosts } from "./resources/hosts/firewall";
import { firstAvailable } from "./resources/hosts/host";
import type { Cluster } from "./resources/kubernetes/cluster";
import { installClusterNetwork } from "./resources/kubernetes/clusterNetwork";
import { installControlPlaneSecrets } from "./resources/kubernetes/controlPlaneSecrets";
import {
  applyOwnSettings,
  updateControlPlanes,
  verifyKubelets,
  type ControlPlaneUpdates,
} from "./resources/kubernetes/controlPlaneUpdates";
import { encryptOlderSecrets } from "./resources/kubernetes/encryption";
import { leaveEndpoint, prepareEndpoint, publishEndpoint } from "./resources/kubernetes/endpoint";
import { guardApiServers } from "./resources/kubernetes/etcdGuards";
import { useLoadBalancer } from "./resources/kubernetes/failover";
import { initializeCluster } from "./resources/kubernetes/initialize";
import { issueJoinCredentials } from "./resources/kubernetes/joinCredentials";
import { endKeyChange, publishKeys } from "./resources/kubernetes/keys";
import {
  checkMembers,
  checkRestoredPods,
  reconcileMembers,
  type ClusterMembers,
} from "./resources/kubernetes/members";
import { restoreCluster } from "./resources/kubernetes/restore";
import { rollBackKubelets } from "./resources/kubernetes/rollback";
import { publishRoster, restoreRoster } from "./resources/kubernetes/roster";
import { protectCluster, verifyCluster } from "./resources/kubernetes/verify";
import { admitWorkers, type BeforeWorkers } from "./resources/kubernetes/waitingWorkers";
import { beginRun, clusterContextOf, createKeys, prepareHosts } from "./resources/run/beginRun";
import { endRun } from "./resources/run/endRun";
import type { ClusterOutputs } from "./state/clusterOutputs";
import { rollbackMode } from "./state/rollbackProgress";
import type { StackState } from "./state/state";
import { WorkerNode } from "./workerNode";

/**
 * Registers all resources of a cluster.
 *
 * @param name the name of the cluster's component. The names of all resources begin with it, and must never change.
 * @param state what earlier runs have done.
 * @param parent the cluster's component.
 */
export async function createCluster(
  name: string,
  config: ClusterConfig,
  state: StackState,
  parent: pulumi.Resource,
): Promise<ClusterOutputs> {
  // The plan is printed, the cluster's keys are created, and all hosts are checked and get their packages.
  const run = await beginRun(name, config, state, parent);
  // `spec` has the validated settings, and `lostHosts` the entries with `gone: true`.
  const { spec, lostHosts } = run.config;
  const { backupSettings } = run;
  const pki = createKeys(run);
  const hosts = await prepareHosts(run, pki);

  // The load balancer gives the API its endpoint. While the endpoint moves, the former load balancer keeps working. It gets a component of
  // its own (`formerSpec`) if it has other hosts than the new load balancer.
  const shared = { spec, config: run.config, state, hosts, pki };
  // If Traefik moves to other nodes, it must answer there before the load balancers switch.
  const backendsReady = extendIngress(shared, run.plan.ingressMove, parent);
  const balancing = { ...shared, backendsReady };
  const loadBalancer = new LoadBalancer(`${name}-load-balancer`, balancing, { parent });
  const formerSpec = specOfSeparateFormer(spec);
  const formerLoadBalancer =
    formerSpec &&
    new LoadBalancer(
      `${name}-former-load-balancer`,
      { ...balancing, spec: formerSpec },
      { parent },
    );
  const endpointReady = loadBalancer.configured;

  // Only an external etcd has a component. A stacked etcd runs on the control plane nodes.
  const etcd =
    spec.etcd.topology === "external"
      ? new EtcdCluster(
          `${name}-etcd`,
          {
            ...shared,
            config: run.config,
            etcd: spec.etcd,
            backupSettings,
            lostHosts,
            endpointReady,
          },
          { parent },
        )
      : undefined;

  // `cluster` bundles what all further steps need. Each control plane node gets the cluster's keys, and the nodes move to a new endpoint.
  const context = clusterContextOf(run, { pki, hosts, etcd, endpointReady });
  const cluster = prepareEndpoint(
    installControlPlaneSecrets(context, run.plan.rollout, backupSettings),
  );
  // The first control plane node creates, takes over or restores the cluster, and compares the cluster's members with the stack file.
  const initialized = initializeCluster(cluster);
  const restored = restoreCluster(cluster, initialized);
  const rosterRestored = restoreRoster(cluster, restored);
  const running = [initialized, restored, rosterRestored];
  const endpointPublished = publishEndpoint(cluster, running);
  const membersChecked = checkMembers(cluster, [...running, endpointPublished]);

  // Running nodes are updated, and new nodes join. The mode `in-turns` rolls a working cluster back a minor version, node by node.
  const { updates, keysPublished, controlPlanes, workers } =
    rollbackMode(state, spec) === "in-turns"
      ? await rollBackNodes(cluster, membersChecked)
      : await updateAndJoinNodes(cluster, membersChecked);
  const members = { ...workers, nodes: [...controlPlanes, ...workers.nodes] };

  // Members that have left the stack file are removed. A member of etcd goes only when no API server uses that member any more.
  const reconciled = reconcileMembers(cluster, members);
  const etcdReconciled = etcd?.reconcileMembers([keysPublished]);
  // Three changes need all nodes to be updated: the end of a key rotation, the control plane nodes' own settings, and the API servers'
  // verification of the kubelets' certificates.
  const keysChanged = endKeyChange(cluster, controlPlanes, reconciled);
  const ownSettingsApplied = applyOwnSettings(cluster, controlPlanes, keysChanged);
  const kubeletsVerified = verifyKubelets(cluster, updates, ownSettingsApplied);

  // From here on, a machine that the cluster no longer has stands down.
  const nodesDone = [ownSettingsApplied, kubeletsVerified];
  const rosterPublished = publishRoster(cluster, [...nodesDone, etcdReconciled]);

  // The smoke test shows that the cluster works. The steps that need a working cluster follow.
  const verified = verifyCluster(cluster, members, [...nodesDone, rosterPublished], etcdReconciled);
  const finalSteps = [
    verified,
    ...loadBalancer.verify(controlPlanes, verified),
    ...(formerLoadBalancer?.verify(controlPlanes, verified) ?? []),
    ...scheduleBackups(cluster, etcd?.members ?? controlPlanes, verified),
    ...guardApiServers(cluster, verified),
    encryptOlderSecrets(cluster, verified),
  ];
  // With the setting `protect`, this keeps Pulumi from erasing any host.
  protectCluster(cluster, verified);

  // Pulumi starts no step after a failure, so the user's manifests, which fail most easily, come last.
  const manifestsApplied = applyManifests(cluster, finalSteps);
  // After a move of the endpoint, this waits until kube-proxy and the pod network have left the former endpoint.
  const endpointLeft = leaveEndpoint(cluster, members, [...finalSteps, manifestsApplied]);
  // After a restore, this warns of pods that `profile: hardened` refuses.
  checkRestoredPods(cluster, members, [...finalSteps, manifestsApplied]);
  const done = [...finalSteps, manifestsApplied, endpointLeft];
  // A removed host needs its connections until the end, so the firewalls only stop admitting it now.
  const dismissed = await dismissFormerHosts(members.hosts.machines, done);
  return endRun(run, pki, verified, [...done, ...dismissed]);
}

/** How far a run has come when all nodes are updated and have joined. */
interface ChangedNodes {
  readonly updates: ControlPlaneUpdates;
  /** After this Command, the control plane nodes are updated, and the cluster's objects have the present keys. */
  readonly keysPublished: remote.Command;
  readonly controlPlanes: readonly ControlPlaneNode[];
  readonly workers: ClusterMembers;
}

/**
 * The usual order: the control plane nodes, then kube-proxy, then the workers. So nothing is ever newer than an API server.
 * `turnsOf` in plan/rollout.ts repeats the order of the steps that disturb nodes.
 */
async function updateAndJoinNodes(
  cluster: Cluster,
  membersChecked: remote.Command,
): Promise<ChangedNodes> {
  // This run rolls nothing back. But the Commands of a finished rollback must be registered again to stay in Pulumi's state. If there are
  // none, the call returns `membersChecked`.
  const lastRollback = rollBackKubelets(cluster, membersChecked);
  const updates = updateControlPlanes(cluster, lastRollback);
  const keysPublished = publishKeys(cluster, updates.last);
  const controlPlanes = joinControlPlanes(cluster, keysPublished);

  // The pod network is installed from the first control plane node, which runs only one step at a time. That node's step `join` goes
  // first, because the next node's join may wait for it. In a restore, all joins go first, so that a failure of the pod network cannot
  // keep a control plane node from returning.
  const awaited = cluster.spec.restore ? controlPlanes : [firstAvailable(controlPlanes)];
  const joins = awaited.map((node) => node.joined);
  const network = installClusterNetwork(cluster, joins);
  // With `failover: fast`, the control plane nodes' kubelets now switch to the load balancer. Otherwise this returns `network`.
  const networkInstalled = useLoadBalancer(cluster, controlPlanes, network);

  const before = { membersChecked, readyForJoins: keysPublished, networkInstalled };
  return { updates, keysPublished, controlPlanes, workers: await joinWorkers(cluster, before) };
}

/** The order of a rollback: kube-proxy, then the kubelets, then the control plane. So here, too, nothing is newer than an API server. */
async function rollBackNodes(
  cluster: Cluster,
  membersChecked: remote.Command,
): Promise<ChangedNodes> {
  // The step that installs the pod network also takes kube-proxy back. The control plane nodes' kubelets follow, and then the workers.
  const network = installClusterNetwork(cluster, [membersChecked, ...cluster.hosts.prepared]);
  const kubeletsBack = rollBackKubelets(cluster, network);
  // `joinWorkers` also updates the workers, which here rolls them back. Both joins and updates wait for the control plane nodes' kubelets.
  const before = { membersChecked, readyForJoins: kubeletsBack, networkInstalled: kubeletsBack };
  const workers = await joinWorkers(cluster, before);

  const updates = updateControlPlanes(cluster, kubeletsBack, workers.updated);
  const keysPublished = publishKeys(cluster, updates.last);
  const controlPlanes = joinControlPlanes(cluster, keysPublished);
  const updated = [...workers.updated, useLoadBalancer(cluster, controlPlanes, keysPublished)];
  return { updates, keysPublished, controlPlanes, workers: { ...workers, updated } };
}

/**
 * With stacked etcd, each control plane node depends on the node before it, because etcd accepts only one new member at a time
 * (docs/develop/design.md#one-learner-at-a-time). With another etcd, all nodes join at once.
 */
function joinControlPlanes(cluster: Cluster, readyForJoins: remote.Command): ControlPlaneNode[] {
  const nodes: ControlPlaneNode[] = [];
  for (const node of cluster.controlPlanes) {
    const previous = cluster.spec.etcd.topology === "stacked" ? nodes.at(-1) : undefined;
    const dependsOn = previous ? [readyForJoins, previous.joined] : [readyForJoins];
    const options = { parent: cluster.parent, dependsOn };
    nodes.push(new ControlPlaneNode(node.host.resourceName, { cluster, ...node }, options));
  }
  return nodes;
}

/** All workers join at once. Their updates depend on each other, so that only `workersAtOnce` of them change at a time. */
async function joinWorkers(
  clusterBeforeWorkers: Cluster,
  before: BeforeWorkers,
): Promise<ClusterMembers> {
  // In a restore, the workers are only checked and prepared now. In any other run, this returns the cluster as it is.
  const { cluster, membersChecked, joinsAfter } = await admitWorkers(clusterBeforeWorkers, before);
  const credentials = issueJoinCredentials(cluster, joinsAfter);
  // For each worker, this has the names of the nodes whose updates must have ended before its own.
  const predecessorsByWorker = rolloutOrder(cluster.spec, cluster.spec.workers);
  const updates = new Map<string, remote.Command>();
  // `inBatches` works like `map`, and saves memory in a preview. Its last argument picks the resource that each batch waits for.
  const nodes = await inBatches(
    cluster.spec.workers,
    (spec) => {
      const host = cluster.hosts.get(spec);
      const predecessors = predecessorsByWorker.get(spec.name) ?? [];
      const updatesAfter = [
        before.networkInstalled,
        ...predecessors.flatMap((name) => updates.get(name) ?? []),
      ];
      const worker = new WorkerNode(
        host.resourceName,
        { cluster, spec, host, credential: credentials.of(spec), updatesAfter },
        { parent: cluster.parent, dependsOn: [joinsAfter, ...credentials.issued] },
      );
      updates.set(spec.name, worker.updated);
      return worker;
    },
    (worker) => worker.updated,
  );
  const updated = [...updates.values(), before.networkInstalled];
  return { hosts: cluster.hosts, nodes, checked: membersChecked, updated };
}
