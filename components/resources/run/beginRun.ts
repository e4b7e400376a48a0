// The first phases of a run, in the order in which createCluster.ts calls them. `beginRun` checks and announces the run, `createKeys` makes
// the cluster's keys, `prepareHosts` prepares the hosts, and `clusterContextOf` gathers what the later steps need.
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { endpointText } from "../../../config/facts/topology";
import {
  isReplaced,
  recordOf,
  type RecordedMachine,
} from "../../../config/settings/settingsRecord";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { LastingPart } from "../../engine/part";
import { hasPlaceholder } from "../../engine/placeholders";
import { runError } from "../../engine/plainError";
import { lockForRun } from "../../lock/runLock";
import type { KeyChange } from "../../plan/keys/keyChange";
import { backupSettings } from "../../render/etcd/backup";
import { clusterSettings } from "../../render/kubernetes/clusterSettings";
import { endpointMoveOf, type EndpointMove } from "../../state/endpointMove";
import { lastRestoreId, workersWaitForRestore } from "../../state/restoreProgress";
import type { StackState } from "../../state/state";
import { requireSshForAddons } from "../addons/send";
import { withStoredHostKeys, trustNewHostKeys } from "../hosts/hostKeys";
import { Hosts } from "../hosts/hosts";
import { StoredSettings } from "../hosts/settings";
import type { ClusterContext } from "../kubernetes/clusterContext";
import { encryptsSecrets } from "../kubernetes/encryption";
import { ClusterPki } from "../pki/clusterPki";
import { adoptedId, refuseOtherEncryptionKey, refuseOtherEtcdOwner } from "../pki/identity";
import { keyChangeIn, passKeyGate } from "../pki/keyRecord";
import { announcePlan, type AnnouncedPlan } from "./announce";
import { checkPassphrase } from "./passphrase";
import { FormatMark, markBeginning } from "./runRecords";

/** A run whose plan has no refusal. */
export interface Run {
  /** The name of the cluster's component. */
  readonly name: string;
  readonly parent: pulumi.Resource;
  /** The stack file, with the host keys that the stack trusts. */
  readonly config: ClusterConfig;
  /** What Pulumi's state says about the earlier runs. */
  readonly state: StackState;
  /** The plan that was printed. `plan.begun` has digests of the run's settings, which the state gets before any host is changed. */
  readonly plan: AnnouncedPlan;
  /** The lock that keeps other runs and commands away from the cluster, if this run takes one. */
  readonly lock: Awaited<ReturnType<typeof lockForRun>>;
  /** What this run does to the cluster's keys. */
  readonly keys: KeyChange;
  /** The id of a cluster that the stack has taken over, or is about to; `undefined` for a cluster that the stack creates. */
  readonly adoptedId: string | undefined;
  /** Whether the API servers encrypt Secrets in etcd. */
  readonly encryptsSecrets: boolean;
  /** The last move to another endpoint; `undefined` for a cluster whose endpoint has never moved. */
  readonly move: EndpointMove | undefined;
  /** The backup repository and its credentials, as the hosts with etcd get them (secret). */
  readonly backupSettings: pulumi.Output<string>;
}

/**
 * Prints the plan, records the settings, and takes the cluster's lock. No host is changed yet.
 *
 * @throws RunError if the run must not begin.
 */
export async function beginRun(
  name: string,
  givenConfig: ClusterConfig,
  state: StackState,
  parent: pulumi.Resource,
): Promise<Run> {
  refuseRenamedCluster(state, givenConfig);
  checkPassphrase(state);
  const adoptedClusterId = adoptedId(state, givenConfig.spec, givenConfig.pki);
  refuseOtherEtcdOwner(state, givenConfig.spec.etcd.topology);
  refuseOtherEncryptionKey(state, givenConfig.encryptionKey);
  const encrypts = encryptsSecrets(state, givenConfig.spec, {
    isAdopted: adoptedClusterId !== undefined,
    hasKey: givenConfig.encryptionKey !== undefined,
  });
  const keys = keyChangeIn(state, givenConfig, encrypts);
  const configWithHostKeys = withStoredHostKeys(state, givenConfig);
  const plan = await announcePlan(name, state, configWithHostKeys, encrypts, keys);
  // Add-ons are sent with this machine's `ssh` at the end of the run. If that cannot work, the run fails now.
  requireSshForAddons(state, givenConfig);

  const runConfig = {
    ...configWithHostKeys,
    repeats: plan.begun.repeats,
    // Each step stores the SSH key in the state, so the key is rewritten in a compact format. If the state has it in OpenSSH's longer
    // format, it stays so, because a changed key would make all steps run again.
    shortensKey: !state.hasOpenSshKey,
  };
  // These two components only store data in the state: the state's format, and the list of machines.
  new FormatMark(name, { parent });
  new StoredSettings(name, "settings", runConfig, { parent });
  const config = await trustNewHostKeys(state, runConfig, parent);
  const lock = await lockForRun(parent, state, config, plan.hasWork);
  await passKeyGate(state, keys, parent);
  return {
    name,
    parent,
    config,
    state,
    plan,
    lock,
    keys,
    adoptedId: adoptedClusterId,
    encryptsSecrets: encrypts,
    move: endpointMoveOf(state, config.spec, hasPlaceholder),
    backupSettings: config.backupCredentials.apply((credentials) =>
      backupSettings(config.spec.backup, credentials),
    ),
  };
}

/** Registers the cluster's id, its CAs and its credentials. */
export function createKeys(run: Run): ClusterPki {
  const { spec, encryptionKey, etcdAccess } = run.config;
  const args = {
    clusterName: spec.name,
    endpoint: endpointText(spec),
    isMonitored: spec.monitoring !== undefined,
    encryptsSecrets: run.encryptsSecrets,
    keys: run.keys.next,
    encryptionKey,
    etcdAccess,
    adoptedId: run.adoptedId,
    state: run.state,
  };
  return new ClusterPki(run.name, args, { parent: run.parent });
}

/** Checks all hosts, records that the run may change them, and prepares them. */
export async function prepareHosts(
  { name, parent, config, state, plan, move }: Run,
  { clusterId, caCertificate, isAdopted }: ClusterPki,
): Promise<Hosts> {
  const hosts = await Hosts.create(name, {
    config: { ...config, movesEndpoint: move !== undefined },
    state,
    clusterId,
    caCertificate,
    isAdopted,
    workersWait: workersWaitForRestore(state, config.spec, isAdopted),
    parent,
  });
  markBeginning(name, plan.begun, { parent, dependsOn: [hosts.ready] });
  return hosts;
}

/** Gathers what all steps of Kubernetes share. This registers no step. */
export function clusterContextOf(
  { name, parent, config, state, move }: Run,
  parts: Pick<ClusterContext, "pki" | "hosts" | "etcd" | "endpointReady">,
): ClusterContext {
  const settings = clusterSettings(config.spec, parts.pki.encryptsSecrets);
  const { effective: spec, kubeadm } = settings;
  return {
    ...parts,
    name,
    parent,
    config,
    state,
    move,
    settings,
    spec,
    kubeadm,
    restoreId: lastRestoreId(state, "check-members", spec.restore),
    // These two components only group the steps in Pulumi's display.
    beforeJoins: new LastingPart("ClusterInitialization", name, {}, { parent }),
    afterJoins: new LastingPart("ClusterVerification", name, {}, { parent }),
  };
}

/**
 * Refuses a new cluster whose machines belong to another cluster in the same stack. That is what Pulumi sees if the user renames the
 * component. A Pulumi alias does not help: only children whose names begin with their parent's name inherit it, and the keys and most
 * steps have other names.
 *
 * @throws RunError for such a cluster.
 */
export function refuseRenamedCluster(state: StackState, settings: StackSettings): void {
  const isNewCluster = state.identity === undefined;
  const takesHostsOver = settings.spec.adopt !== undefined;
  if (!isNewCluster || takesHostsOver) return;
  const newSettings = recordOf(settings);
  for (const { cluster: otherCluster, hosts, settings: otherSettings } of state.otherClusters()) {
    // Behind different jump hosts, the same address is another machine's.
    if (otherSettings === undefined || otherSettings.bastion?.host !== newSettings.bastion?.host)
      continue;
    // The other cluster's stored settings list all its machines. Only those in `hosts` are really its own, and would be erased.
    const owned = otherSettings.machines.filter(({ name }) =>
      hosts.some((host) => host.name === name),
    );
    const sharedMachine = newSettings.machines.find((machine) =>
      owned.some((ownedMachine) => isSameMachine(ownedMachine, machine)),
    );
    if (sharedMachine === undefined) continue;
    throw runError(
      `The cluster ${state.cluster} is new, but its host ${sharedMachine.name} belongs to the cluster ${otherCluster} of this stack. ` +
        "A cluster's component cannot be renamed, not even with aliases; nothing was changed",
      `call the component ${otherCluster} again; to erase ${otherCluster} and create a new cluster on its hosts, remove ${otherCluster} in a run of its own first`,
    );
  }
}

/** Whether two machines have the same address and SSH server, and neither `generation` nor `machineId` says that the machine is new. */
function isSameMachine(before: RecordedMachine, now: RecordedMachine): boolean {
  const place = ({ address, login }: RecordedMachine): string =>
    `${address} ${login.host} ${login.port}`;
  return place(before) === place(now) && !isReplaced(before, now);
}
