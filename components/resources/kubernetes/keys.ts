// Registers the steps that a change of the cluster's keys needs besides the updates of the nodes (docs/develop/design.md#replacing-keys).
// A change is either one phase of a rotation (`keys.replacement`), the end of a rotation that is called off, or a new certificate for a CA.
// A cluster that still has its first keys has none of these steps.
import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { keysParameters, tokenParameters } from "../../render/keys/parameters";
import { isRotationUnderWay, type KeyState } from "../../state/keyState";
import type { Cluster } from "./cluster";
import type { JoinedNode } from "./join";

/**
 * Writes the CAs that are trusted now into the cluster's ConfigMaps.
 *
 * @param updated the update of the last control plane node.
 * @returns the Command that joins must wait for.
 */
export function publishKeysIfChanged(
  { pki, restoreId, beforeJoins, first }: Cluster,
  updated: remote.Command,
): remote.Command {
  if (pki.keys.stage === 0) return updated;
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
 * @param reconciled a Command that runs after all nodes have joined and are updated.
 * @returns the last Command.
 */
export function endKeyChangeIfAny(
  { pki: { keys }, restoreId, turns, first, afterJoins: parent }: Cluster,
  controlPlanes: readonly JoinedNode[],
  reconciled: remote.Command,
): remote.Command {
  if (keys.stage === 0) return reconciled;
  let last = reconciled;
  for (const { host, uid } of controlPlanes) {
    // The step may restart the kubelet, so it runs in a turn of the node.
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
      // The phase is `none` if the last rotation was called off, or if the cluster has only had new certificates for its CAs.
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

/**
 * Returns the key of which running pods may still use an outdated version: the CA, or `sa`, the key that signs the tokens of service
 * accounts. The step `end-key-change` looks for such pods.
 */
function oldKeyThatPodsMayUse(keys: KeyState): "ca" | "sa" | undefined {
  const { replacement: rotation } = keys;
  if (!isRotationUnderWay(rotation)) return undefined;
  // Pods read the CAs only when they start, and some never reread their token. The phase decides which key is at risk:
  // - `trust`: the CA, because a pod that knows only the old CA would fail in `switch`.
  // - `switch`: `sa`, because a token of the old key would fail in `drop`.
  // - `trust` after going back from `switch`, if `sa` is rotated (`hasNewTokens`): `sa`, because pods may have tokens of the new key.
  const hasNewTokens = tokenParameters(keys).NEW_TOKENS !== undefined;
  const key = rotation.phase === "trust" && !hasNewTokens ? "ca" : "sa";
  return rotation.keys.includes(key) ? key : undefined;
}
