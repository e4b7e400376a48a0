// The steps that a rotation of the cluster's keys needs besides the updates of the nodes (docs/develop/design.md#replacing-keys). Each
// change of keys raises `keys.stage`. A cluster that still has its first keys is at stage 0, and has none of these steps.
import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { keysParameters, tokenParameters } from "../../render/keys/parameters";
import { isRotationUnderWay, type KeyState } from "../../state/keyState";
import type { Cluster } from "./cluster";
import type { JoinedNode } from "./join";

/**
 * Tells the cluster's objects which CAs are trusted now.
 *
 * @param updated the update of the last control plane node.
 * @returns the Command that joins must wait for.
 */
export function publishKeys(
  { pki, restoreId, beforeJoins, first }: Cluster,
  updated: remote.Command,
): remote.Command {
  if (pki.keys.stage === 0) return updated;
  // `forCluster` names the Command after the cluster, so that another control plane node can take the step over.
  return runStep(first.host.forCluster, "publish-keys", {
    parameters: {},
    parent: beforeJoins,
    runsAgainFor: { ...keysParameters(pki.keys), RESTORED: restoreId },
    dependsOn: [updated],
  });
}

/**
 * Gives the kubelets of the control plane nodes the new keys, one node at a time, and ends the change of keys. A worker's kubelet gets the
 * keys in the worker's update.
 *
 * @param reconciled a Command that follows the joins and updates of all nodes.
 * @returns the last Command.
 */
export function endKeyChange(
  { pki: { keys }, restoreId, turns, first, afterJoins: parent }: Cluster,
  controlPlanes: readonly JoinedNode[],
  reconciled: remote.Command,
): remote.Command {
  if (keys.stage === 0) return reconciled;
  let last = reconciled;
  for (const { host, uid } of controlPlanes) {
    // A kubelet may restart, so `turns.take` puts the checks of the node's applications around the step.
    last = turns.take(host, "kubelet-keys", [last], (dependsOn) =>
      runStep(host, "kubelet-keys", {
        parameters: { ...tokenParameters(keys), ...keysParameters(keys) },
        parent,
        runsAgainFor: { JOINED_AS: uid },
        dependsOn,
      }),
    );
  }
  const { replacement: rotation } = keys;
  return runStep(first.host.forCluster, "end-key-change", {
    parameters: {
      KEYS_STAGE: String(keys.stage),
      PHASE: rotation?.phase ?? "none",
      REPLACED: rotation?.keys.join(" ") ?? "",
      PODS_DEPEND_ON: oldKeyThatPodsMayUse(keys) ?? "",
    },
    parent,
    runsAgainFor: { RESTORED: restoreId },
    dependsOn: [last],
    publicOutput: true,
  });
}

/** Returns the old key that running pods may still depend on, so that the step `end-key-change` can look for such pods. */
function oldKeyThatPodsMayUse(keys: KeyState): "ca" | "sa" | undefined {
  const { replacement: rotation } = keys;
  // A rotation is under way in its phases `trust` and `switch`.
  if (!isRotationUnderWay(rotation)) return undefined;
  const hasNewTokens = tokenParameters(keys).NEW_TOKENS !== undefined;
  // Pods read the CA when they start. And once a new key of the service accounts (`sa`) signs, some pods never read their token again.
  const key = rotation.phase === "trust" && !hasNewTokens ? "ca" : "sa";
  return rotation.keys.includes(key) ? key : undefined;
}
