// Brings running control plane nodes to the Kubernetes version and the settings of the stack file. The nodes change one after the other,
// and each update ends only when its node serves again.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { hasEntries } from "../../../config/facts/ownSettings";
import { runStep } from "../../engine/command";
import { digestOf } from "../../engine/placeholders";
import { outputOf } from "../../engine/printed";
import {
  controlPlaneUpdate,
  type ControlPlaneUpdate,
} from "../../render/kubernetes/updateParameters";
import type { Cluster, ControlPlaneWithSecrets } from "./cluster";
import { beginEncryption } from "./encryption";
import { installIntermediateEtcd } from "./intermediateEtcd";
import type { JoinedNode } from "./join";

/** The updates of all control plane nodes. */
export interface ControlPlaneUpdates {
  /** The last Command. Joins wait for it, because a new node must not be newer than an API server. */
  readonly last: remote.Command;
  /** The step `update` of each node, by the node's name. */
  readonly byNode: ReadonlyMap<string, remote.Command>;
}

/**
 * Updates each control plane node, and renews its certificates. The step does nothing on a host that is not a member yet.
 *
 * @param previous the Command after which the updates begin.
 * @param workersUpdated the workers' updates, if they must come first, as in a rollback.
 */
export function updateRunningControlPlanes(
  cluster: Cluster,
  previous: remote.Command,
  workersUpdated: readonly remote.Command[] = [],
): ControlPlaneUpdates {
  const { controlPlanes, turns, kubeadm, etcd } = cluster;
  // The first update waits for the secrets of all nodes, so that a failure there ends the run before any node has changed.
  const prepared = [...controlPlanes.map((node) => node.secretsInstalled), ...workersUpdated];
  const byNode = new Map<string, remote.Command>();
  // Some upgrades first need a newer patch release of etcd on all nodes.
  let last = installIntermediateEtcd(cluster, previous, prepared);
  for (const node of controlPlanes) {
    const beforeTurn = [last, ...prepared, ...(etcd?.joined ?? [])];
    // `turns.take` returns the turn's last Command, so the update itself is stored in `byNode` from within the callback.
    last = turns.take(node.host, "update", beforeTurn, (dependsOn) => {
      const updated = runStep(node.host, "update-control-plane", {
        ...updateInputsOf(cluster, node),
        parent: cluster.beforeJoins,
        dependsOn,
        // `verifyKubeletsIfEnabled` reads this step's output, which says whether the update has postponed the verification of kubelets.
        publicOutput: kubeadm.verifiesKubelets,
      });
      byNode.set(node.host.name, updated);
      return updated;
    });
  }
  // An API server may only write encrypted Secrets when all API servers can read them, so these steps follow all updates.
  if (kubeadm.encryptsSecrets) {
    for (const { host } of controlPlanes) last = beginEncryption(cluster, host, last);
  }
  return { last, byNode };
}

/**
 * Runs the update once more on each node whose entry in the stack file has the settings `cluster` or `patches`. A node that has just joined
 * lacks them, because `kubeadm join` only knows the settings that all nodes share.
 *
 * @param joined the control plane nodes, in the order of the stack file.
 * @param nodesUpdated a Command that follows the joins and updates of all nodes.
 * @returns the last Command, which is `nodesUpdated` if no node has such settings.
 */
export function applyOwnSettingsIfAny(
  cluster: Cluster,
  joined: readonly JoinedNode[],
  nodesUpdated: remote.Command,
): remote.Command {
  let last = nodesUpdated;
  for (const [index, node] of cluster.controlPlanes.entries()) {
    if (!hasEntries(node.spec.cluster) && !hasEntries(node.spec.patches)) continue;
    last = runStep(node.host, "update-control-plane", {
      resource: "own-settings",
      parameters: updateInputsOf(cluster, node).parameters,
      parent: cluster.afterJoins,
      // A new UID of the Node object means that the node has joined again, and so has only the shared settings.
      runsAgainFor: { JOINED_AS: joined[index]?.uid ?? "" },
      dependsOn: [last],
    });
  }
  return last;
}

/**
 * Lets each API server verify the kubelets' serving certificates (docs/develop/design.md#api-servers-verify-kubelets-last). The first
 * update postpones that setting while the kubelets lack such certificates. So the update runs once more here, after all nodes' updates.
 *
 * @param nodesUpdated a Command that follows the updates of all nodes.
 * @returns the last Command; `undefined` if kubelets request no serving certificates.
 */
export function verifyKubeletsIfEnabled(
  cluster: Cluster,
  updates: ControlPlaneUpdates,
  nodesUpdated: remote.Command,
): remote.Command | undefined {
  if (!cluster.kubeadm.verifiesKubelets) return undefined;
  let last = nodesUpdated;
  for (const node of cluster.controlPlanes) {
    const updated = updates.byNode.get(node.host.name);
    last = cluster.turns.take(node.host, "verify-kubelets", [last], (dependsOn) =>
      runStep(node.host, "update-control-plane", {
        resource: "verify-kubelets",
        parameters: { ...updateInputsOf(cluster, node).parameters, VERIFY_KUBELETS: "now" },
        parent: cluster.afterJoins,
        // When the first update postpones the setting again, its output changes, and so this step runs again.
        runsAgainFor: { POSTPONED: updated ? outputOf(updated) : "" },
        dependsOn,
      }),
    );
  }
  return last;
}

/** The parameters of the step `update-control-plane` for one node, and the values for which that step runs again. */
export function updateInputsOf(
  cluster: Cluster,
  { spec, host }: ControlPlaneWithSecrets,
): ControlPlaneUpdate<pulumi.Input<string>> {
  const etcdCas = cluster.config.etcdAccess?.authorities;
  return controlPlaneUpdate(cluster.settings, spec, cluster.pki.keys, {
    clusterId: cluster.pki.clusterId,
    certificatesUntil: cluster.certificatesUntil,
    kubeconfigUser: host.kubeconfigUser,
    shownFiles: cluster.shownFiles,
    membersRemoved: cluster.etcd?.membersRemoved ?? "",
    restoreId: cluster.restoreId,
    // The CAs of an existing etcd are a secret setting. Their digest is marked as public, or a preview would hide all parameters as secret.
    etcdCas: etcdCas && pulumi.unsecret(etcdCas.apply((text) => digestOf(text))),
  });
}
