import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { specOfSeparateFormer } from "../config/facts/formerLoadBalancer";
import { endpointText } from "../config/facts/topology";
import { applyManifests } from "./addons/manifests";
import { requireSshForAddons } from "./addons/send";
import { endpointMoveOf } from "./endpoint/move";
import {
  leaveEndpoint,
  moveWaitingWorkers,
  publishEndpoint,
  withMovedNodes,
} from "./endpoint/moveSteps";
import { inheritHooks, ledgerOf } from "./engine/hooks";
import { withMockedOutputs } from "./engine/mocks";
import { throwPlainly } from "./engine/plainError";
import { outputOf } from "./engine/printed";
import { hasStandIn, hideStandIns } from "./engine/standIns";
import { EtcdBackups } from "./etcd/etcdBackups";
import { EtcdCluster } from "./etcd/etcdCluster";
import { backupSettings as renderBackupSettings } from "./etcd/render/backup";
import { workersWait } from "./etcd/restoreProgress";
import { FormatMark } from "./formatMark";
import { withFormerKeys, withTrustedKeys } from "./hosts/hostKeys";
import { Hosts } from "./hosts/hosts";
import { clusterOn } from "./kubernetes/cluster";
import { installClusterNetwork } from "./kubernetes/clusterNetwork";
import { ControlPlanes } from "./kubernetes/controlPlanes";
import { encryptOlderSecrets, encryptsSecrets } from "./kubernetes/encryption";
import { parseHealth } from "./kubernetes/health";
import { initializeCluster } from "./kubernetes/initialize";
import { endKeyChange, publishKeys } from "./kubernetes/keys";
import { checkMembers, checkRestoredPods, reconcileMembers } from "./kubernetes/members";
import { restoreCluster } from "./kubernetes/restore";
import { installStaticPods } from "./kubernetes/staticPods";
import { takeClusterOver } from "./kubernetes/takeOver";
import { protectCluster, verifyCluster } from "./kubernetes/verify";
import { addWorkers } from "./kubernetes/workerNode";
import { LoadBalancer } from "./loadBalancer/loadBalancer";
import { lockForRun } from "./lock/runLock";
import type { ClientAccess, Health } from "./outputs";
import { adoptedId } from "./pki/adoptedId";
import { ClusterPki } from "./pki/clusterPki";
import { refuseOtherEtcdOwner } from "./pki/etcdOwner";
import { refuseOtherEncryptionKey } from "./pki/identity";
import { passKeyGate } from "./pki/keyGate";
import { keyChangeIn } from "./pki/keyRecord";
import { announcePlan } from "./plan/announce";
import { markBeginning, markEnd } from "./plan/runRecords";
import type { StackState } from "./plan/state";
import { refuseRenamedCluster } from "./renamed";
import { Settings } from "./settings";
import { Turns } from "./turns/turns";

/** The options of a cluster's component: the caller's, and those that all its resources inherit. */
export function clusterOptions(
  opts?: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
  return pulumi.mergeOptions(opts, {
    transformations: [inheritHooks, hideStandIns, withMockedOutputs],
  });
}

/** What is known of a cluster when all its resources have been registered. */
export interface Created {
  readonly kubeconfig: pulumi.Output<string>;
  readonly health: pulumi.Output<Health>;
  readonly monitoring: pulumi.Output<ClientAccess> | undefined;
}

/**
 * The order of a run. Each part waits for the Commands that it is given, and for nothing else.
 *
 * @param name that of the cluster's component. The names of all resources begin with it. They are their identity in every state, and
 *   must not change.
 * @param state see `readState`.
 */
export async function createCluster(
  name: string,
  given: ClusterConfig,
  state: StackState,
  parent: pulumi.Resource,
): Promise<Created> {
  const opts = { parent };
  refuseRenamedCluster(state, given);
  const adopted = adoptedId(state, given.spec, given.pki);
  refuseOtherEtcdOwner(state, given.spec.etcd.topology);
  refuseOtherEncryptionKey(state, given.encryptionKey);
  const encrypts = encryptsSecrets(state, given.spec, given.encryptionKey !== undefined);
  const keys = keyChangeIn(state, given, encrypts);
  const run = await announcePlan(name, state, withFormerKeys(state, given), encrypts, keys);
  requireSshForAddons(state, given);
  const pinned = {
    ...withFormerKeys(state, given),
    repeats: run.begun.repeats,
    shortensKey: !state.hasOpenSshKey,
  };
  new FormatMark(name, opts);
  new Settings(name, "settings", pinned, opts);
  const config = await withTrustedKeys(state, pinned, parent);
  const { spec } = config;
  const lock = await lockForRun(parent, state, config, run.hasWork);
  await passKeyGate(state, keys, parent);
  const backupSettings = config.backupCredentials.apply((credentials) =>
    renderBackupSettings(spec.backup, credentials),
  );

  // Kubernetes needs keys, prepared hosts, an endpoint and etcd.
  const pki = new ClusterPki(
    name,
    {
      clusterName: spec.name,
      endpoint: endpointText(spec),
      isMonitored: spec.monitoring !== undefined,
      encryptsSecrets: encrypts,
      keys: keys.next,
      encryptionKey: config.encryptionKey,
      etcdAccess: config.etcdAccess,
      adoptedId: adopted,
      state,
    },
    opts,
  );
  const { isAdopted } = pki;
  const move = endpointMoveOf(state, spec, hasStandIn);
  const hosts = await Hosts.create(name, {
    config: { ...config, movesEndpoint: move !== undefined },
    state,
    clusterId: pki.clusterId,
    isAdopted,
    workersWait: workersWait(state, spec, isAdopted),
    ...opts,
  });
  markBeginning(name, run.begun, { parent, dependsOn: [hosts.ready] });
  const loadBalancer = new LoadBalancer(`${name}-load-balancer`, { spec, state, hosts, pki }, opts);
  const former = specOfSeparateFormer(spec);
  const formerLoadBalancer =
    former &&
    new LoadBalancer(`${name}-former-load-balancer`, { spec: former, state, hosts, pki }, opts);
  const endpointReady = loadBalancer.configured;
  const running = { isAdopted, lostHosts: config.lostHosts, endpointReady };
  const etcd =
    spec.etcd.topology === "external"
      ? new EtcdCluster(
          `${name}-etcd`,
          { spec, etcd: spec.etcd, pki, hosts, backupSettings, state, ...running },
          opts,
        )
      : undefined;
  const turns = new Turns(name, spec, state, run.rollout, () => controlPlanes.first, opts);
  let cluster = clusterOn(name, { config, state, pki, hosts, endpointReady, etcd, turns }, opts);

  // The cluster is created, taken over or restored, and its control planes get the version and the settings of the stack file.
  const controlPlanes: ControlPlanes = new ControlPlanes(cluster, backupSettings, opts);
  const staticPods = installStaticPods(cluster, controlPlanes.all);
  cluster = { ...cluster, endpointReady: [...cluster.endpointReady, ...staticPods] };
  cluster = withMovedNodes(cluster, move);
  const takenOver = takeClusterOver(cluster, controlPlanes.first);
  const initialized = initializeCluster(cluster, controlPlanes.first, takenOver);
  const restored = restoreCluster(cluster, controlPlanes.all, initialized);
  const published = publishEndpoint(cluster, move, controlPlanes.first, [initialized, restored]);
  let checked = checkMembers(cluster, controlPlanes.first, [initialized, restored, published]);
  const updated = publishKeys(cluster, controlPlanes.first.host, controlPlanes.update(checked));

  // New nodes join, and the workers are updated.
  const joined = controlPlanes.join(updated);
  const addons = installClusterNetwork(cluster, joined);
  let joinsAfter = spec.restore === undefined ? updated : addons;
  if (hosts.hasWaitingWorkers) {
    // The restore has brought all control planes back, so a worker may now fail the run.
    cluster = { ...cluster, hosts: await hosts.withWorkers(addons) };
    const moved = moveWaitingWorkers(cluster, move, addons);
    joinsAfter = checked = checkMembers(
      cluster,
      controlPlanes.first,
      [addons, ...moved],
      "workers",
    );
  }
  const workers = await addWorkers(cluster, { joinsAfter, updatesAfter: [addons] }, opts);

  // Members that have left the stack file are removed. Those of etcd go when no API server uses them any more.
  const members = { first: controlPlanes.first.host, nodes: [...joined, ...workers], checked };
  const reconciled = {
    nodes: reconcileMembers(cluster, members, [...workers.map((one) => one.updated), addons]),
    etcd: etcd?.reconcileMembers([updated]),
  };

  // The run proves that the cluster works, and that it has backups.
  const hasKeys = endKeyChange(cluster, { ...members, controlPlanes: joined }, reconciled.nodes);
  const settled = controlPlanes.applyOwnSettings(joined, hasKeys);
  const kubelets = controlPlanes.verifyKubelets(settled);
  const verified = verifyCluster(cluster, members, { ...reconciled, nodes: settled, kubelets });
  const balancersVerified = [loadBalancer, formerLoadBalancer].flatMap(
    (one) => one?.verify(joined, verified) ?? [],
  );
  const backups = new EtcdBackups(
    `${name}-backups`,
    { spec, members: spec.etcd.topology === "stacked" ? joined : (etcd?.members ?? []), verified },
    opts,
  );
  const encrypted = encryptOlderSecrets(cluster, members.first, verified);
  protectCluster(cluster, verified);

  // Pulumi starts no step after a failure, so the user's manifests come last.
  const ended = [verified, ...balancersVerified, ...backups.steps, encrypted];
  const applied = applyManifests(cluster, members.first, ended, opts);
  const left = leaveEndpoint(cluster, move, members, [...ended, applied]);
  checkRestoredPods(cluster, controlPlanes.first, [...ended, applied]);

  // Pulumi deletes what has left the stack file once the program has ended without an error, also after `--continue-on-error` or `--target`.
  const isWhole = ledgerOf(parent).close().catch(throwPlainly);
  const after = [...ended, applied, left];
  const hasEnded = isWhole.catch(() => false);
  const end = markEnd(state, run.ended, { parent, after, hasEnded, protect: spec.protect });
  void hasEnded.then((whole) => whole && lock?.endsWith(end));

  return {
    // Whatever uses the kubeconfig needs a cluster that works.
    kubeconfig: pulumi.all([pki.kubeconfig, verified.id]).apply(([text]) => text),
    health: pulumi.output(isWhole).apply(() => outputOf(verified).apply(parseHealth)),
    monitoring: pki.monitoringAccess,
  };
}
