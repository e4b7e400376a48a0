// The order of a run. Most functions here register Commands, take the Commands to wait for as their last arguments, and return those that
// later steps can wait for. These dependencies are the whole schedule. A function with `If` in its name may register nothing.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { specOfSeparateFormer } from "../config/facts/formerLoadBalancer";
import { ControlPlaneNode } from "./controlPlaneNode";
import { inBatches } from "./engine/batches";
import type { Dependencies } from "./engine/command";
import { EtcdCluster } from "./etcdCluster";
import { LoadBalancer } from "./loadBalancer";
import { rolloutOrder } from "./render/turns/order";
import { extendIngressIfMoved } from "./resources/addons/ingress";
import { applyManifestsIfAny } from "./resources/addons/manifests";
import { scheduleBackupsIfOwnEtcd } from "./resources/etcd/etcdBackups";
import { dismissFormerHostsIfFirewall } from "./resources/hosts/firewall";
import { firstAvailable } from "./resources/hosts/host";
import type { Cluster } from "./resources/kubernetes/cluster";
import type { ClusterContext } from "./resources/kubernetes/clusterContext";
import { installClusterNetwork } from "./resources/kubernetes/clusterNetwork";
import { installControlPlaneSecrets } from "./resources/kubernetes/controlPlaneSecrets";
import {
  applyOwnSettingsIfAny,
  updateRunningControlPlanes,
  verifyKubeletsIfEnabled,
  type ControlPlaneUpdates,
} from "./resources/kubernetes/controlPlaneUpdates";
import { encryptOlderSecretsIfEnabled } from "./resources/kubernetes/encryption";
import {
  leaveEndpointIfMoved,
  prepareEndpoint,
  publishEndpointIfMoved,
} from "./resources/kubernetes/endpoint";
import { guardApiServersIfExternalEtcd } from "./resources/kubernetes/etcdGuards";
import { applyFailoverIfSet } from "./resources/kubernetes/failover";
import { initializeCluster } from "./resources/kubernetes/initialize";
import { issueJoinCredentials } from "./resources/kubernetes/joinCredentials";
import { endKeyChangeIfAny, publishKeysIfChanged } from "./resources/kubernetes/keys";
import {
  checkMembers,
  checkPodsIfRestored,
  reconcileMembers,
  type ClusterMembers,
} from "./resources/kubernetes/members";
import { restoreClusterIfAsked } from "./resources/kubernetes/restore";
import { registerKubeletRollbackIfAny } from "./resources/kubernetes/rollback";
import { publishRoster, replaceRosterIfRestored } from "./resources/kubernetes/roster";
import { protectCluster, verifyCluster } from "./resources/kubernetes/verify";
import { admitWorkersIfWaiting, type BeforeWorkers } from "./resources/kubernetes/waitingWorkers";
import {
  beginRun,
  clusterContextOf,
  createKeys,
  prepareHosts,
  type Run,
} from "./resources/run/beginRun";
import type { ClusterOutputs } from "./resources/run/clusterOutputs";
import { endRun } from "./resources/run/endRun";
import { rollbackMode } from "./state/rollbackProgress";
import type { StackState } from "./state/state";
import { WorkerNode } from "./workerNode";

/**
 * Registers all resources of a cluster. This is a first creation, but for the three calls with `Running` in their names, which only a
 * cluster that exists already needs.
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
  const run = await beginRun(name, config, state, parent);
  const pki = createKeys(run);
  const hosts = await prepareHosts(run, pki);

  const loadBalancers = createLoadBalancers(run, { pki, hosts });
  const endpointReady = loadBalancers[0].configured;
  const etcd = createEtcdIfExternal(run, { pki, hosts, endpointReady });
  const context = clusterContextOf(run, { pki, hosts, etcd, endpointReady });
  const cluster = prepareEndpoint(
    installControlPlaneSecrets(context, run.plan.rollout, run.backupSettings),
  );

  const initialized = initializeCluster(cluster);
  const recovered = restoreOrMoveRunningCluster(cluster, initialized);
  const membersChecked = checkMembers(cluster, [initialized, ...recovered]);
  const nodes =
    rollbackMode(state, run.config.spec) === "in-turns"
      ? await rollBackRunningNodes(cluster, membersChecked)
      : await updateAndJoinNodes(cluster, membersChecked);
  const { controlPlanes, workers } = nodes;
  const members = { ...workers, nodes: [...controlPlanes, ...workers.nodes] };

  const reconciled = reconcileMembers(cluster, members);
  // A member of etcd goes only when no API server uses that member any more.
  const etcdReconciled = etcd?.reconcileMembers([nodes.keysPublished]);
  const nodesDone = finishControlPlanes(cluster, nodes, reconciled);
  const rosterPublished = publishRoster(cluster, [...nodesDone, etcdReconciled]);

  // The smoke test shows that the cluster works. The steps that need a working cluster follow.
  const verified = verifyCluster(cluster, members, [...nodesDone, rosterPublished], etcdReconciled);
  const finalSteps = [
    verified,
    ...loadBalancers.flatMap((loadBalancer) => loadBalancer.verify(controlPlanes, verified)),
    ...scheduleBackupsIfOwnEtcd(cluster, etcd?.members ?? controlPlanes, verified),
    ...guardApiServersIfExternalEtcd(cluster, verified),
    encryptOlderSecretsIfEnabled(cluster, verified),
  ];
  protectCluster(cluster, verified);
  // Pulumi starts no step after a failure, so the user's manifests, which fail most easily, come last.
  const applied = [...finalSteps, applyManifestsIfAny(cluster, finalSteps)];

  const done = [...applied, endRestoreOrMoveOfRunningCluster(cluster, members, applied)];
  // A removed host needs its connections until the end, so the firewalls only stop admitting it now.
  const dismissed = await dismissFormerHostsIfFirewall(members.hosts.machines, done);
  return endRun(run, pki, verified, [...done, ...dismissed]);
}

/** Returns the load balancer. While the endpoint moves, the former one keeps working, and comes second if it has hosts of its own. */
function createLoadBalancers(
  { name, parent, config, state, plan }: Run,
  parts: Pick<ClusterContext, "pki" | "hosts">,
): [LoadBalancer, ...LoadBalancer[]] {
  const shared = { ...parts, spec: config.spec, config, state };
  // If Traefik moves to other nodes, it must answer there before the load balancers switch.
  const args = { ...shared, backendsReady: extendIngressIfMoved(shared, plan.ingressMove, parent) };
  const loadBalancer = new LoadBalancer(`${name}-load-balancer`, args, { parent });
  const formerSpec = specOfSeparateFormer(config.spec);
  if (formerSpec === undefined) return [loadBalancer];
  const formerArgs = { ...args, spec: formerSpec };
  return [loadBalancer, new LoadBalancer(`${name}-former-load-balancer`, formerArgs, { parent })];
}

/** Only an external etcd has a component. A stacked etcd runs on the control plane nodes. */
function createEtcdIfExternal(
  { name, parent, config, state, backupSettings }: Run,
  parts: Pick<ClusterContext, "pki" | "hosts" | "endpointReady">,
): EtcdCluster | undefined {
  const { spec, lostHosts } = config;
  if (spec.etcd.topology !== "external") return undefined;
  const args = { ...parts, spec, etcd: spec.etcd, config, state, backupSettings, lostHosts };
  return new EtcdCluster(`${name}-etcd`, args, { parent });
}

/** What a restore, or a move of the endpoint, must do before the members are checked. */
function restoreOrMoveRunningCluster(cluster: Cluster, initialized: remote.Command): Dependencies {
  const restored = restoreClusterIfAsked(cluster, initialized);
  const rosterRestored = replaceRosterIfRestored(cluster, restored);
  const endpointPublished = publishEndpointIfMoved(cluster, [
    initialized,
    restored,
    rosterRestored,
  ]);
  return [restored, rosterRestored, endpointPublished];
}

/** What a restore, or a move of the endpoint, must do after all other steps. */
function endRestoreOrMoveOfRunningCluster(
  cluster: Cluster,
  members: ClusterMembers,
  allOtherSteps: Dependencies,
): remote.Command | undefined {
  const endpointLeft = leaveEndpointIfMoved(cluster, members, allOtherSteps);
  checkPodsIfRestored(cluster, members, allOtherSteps);
  return endpointLeft;
}

/** Makes the three changes of the control plane nodes that need all nodes to be updated. */
function finishControlPlanes(
  cluster: Cluster,
  { controlPlanes, updates }: ChangedNodes,
  reconciled: remote.Command,
): Dependencies {
  const keysChanged = endKeyChangeIfAny(cluster, controlPlanes, reconciled);
  const ownSettingsApplied = applyOwnSettingsIfAny(cluster, controlPlanes, keysChanged);
  return [ownSettingsApplied, verifyKubeletsIfEnabled(cluster, updates, ownSettingsApplied)];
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
  // The Commands of an ended rollback stay in Pulumi's state while the stack file has the section `rollback`. They do not run again.
  const lastRollback = registerKubeletRollbackIfAny(cluster, membersChecked);
  const updates = updateRunningControlPlanes(cluster, lastRollback);
  const keysPublished = publishKeysIfChanged(cluster, updates.last);
  const controlPlanes = joinControlPlanes(cluster, keysPublished);

  // The pod network is installed from the first control plane node, which runs only one step at a time. That node's step `join` goes
  // first, because the next node's join may wait for it. In a restore, all joins go first, so that a failure of the pod network cannot
  // keep a control plane node from returning.
  const awaited = cluster.spec.restore ? controlPlanes : [firstAvailable(controlPlanes)];
  const joins = awaited.map((node) => node.joined);
  const network = installClusterNetwork(cluster, joins);
  const networkInstalled = applyFailoverIfSet(cluster, controlPlanes, network);

  const before = { membersChecked, readyForJoins: keysPublished, networkInstalled };
  return { updates, keysPublished, controlPlanes, workers: await joinWorkers(cluster, before) };
}

/** The order of a rollback: kube-proxy, then the kubelets, then the control plane. So here, too, nothing is newer than an API server. */
async function rollBackRunningNodes(
  cluster: Cluster,
  membersChecked: remote.Command,
): Promise<ChangedNodes> {
  // The step that installs the pod network also takes kube-proxy back. The control plane nodes' kubelets follow, and then the workers.
  const network = installClusterNetwork(cluster, [membersChecked, ...cluster.hosts.prepared]);
  const kubeletsBack = registerKubeletRollbackIfAny(cluster, network);
  // `joinWorkers` also updates the workers, which here rolls them back. Both joins and updates wait for the control plane nodes' kubelets.
  const before = { membersChecked, readyForJoins: kubeletsBack, networkInstalled: kubeletsBack };
  const workers = await joinWorkers(cluster, before);

  const updates = updateRunningControlPlanes(cluster, kubeletsBack, workers.updated);
  const keysPublished = publishKeysIfChanged(cluster, updates.last);
  const controlPlanes = joinControlPlanes(cluster, keysPublished);
  const updated = [...workers.updated, applyFailoverIfSet(cluster, controlPlanes, keysPublished)];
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
  const { cluster, membersChecked, joinsAfter } = await admitWorkersIfWaiting(
    clusterBeforeWorkers,
    before,
  );
  const credentials = issueJoinCredentials(cluster, joinsAfter);
  const predecessorsByWorker = rolloutOrder(cluster.spec, cluster.spec.workers);
  const updates = new Map<string, remote.Command>();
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
