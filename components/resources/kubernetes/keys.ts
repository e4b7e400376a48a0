// The steps that a rotation of the cluster's keys needs besides the updates of the nodes (docs/develop/design.md#replacing-keys). Each
// change of keys raises `keys.stage`. A cluster that still has its first keys is at stage 0, and has none of these steps.
import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { keysParameters, tokenParameters } from "../../render/keys/parameters";
import { isUnderWay } from "../../state/keyState";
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
  const kubeletsUpdated = controlPlanes.reduce(
    (previous, { host, uid }) =>
      // A kubelet may restart, so `turns.take` puts the checks of the node's applications around the step.
      turns.take(host, "kubelet-keys", [previous], (dependsOn) =>
        runStep(host, "kubelet-keys", {
          parameters: { ...tokenParameters(keys), ...keysParameters(keys) },
          parent,
          runsAgainFor: { JOINED_AS: uid },
          dependsOn,
        }),
      ),
    reconciled,
  );
  // A rotation (`replacement`) is under way in its phases `trust` and `switch`. Its last phase is `drop`.
  const { replacement } = keys;
  const underWay = isUnderWay(replacement) ? replacement : undefined;
  // The step looks for pods that depend on an old key. In the phase `trust` that is the CA, which pods read when they start. Once another
  // key signs the tokens, it is the key of the service accounts (`sa`), because some pods never read their token again.
  const hasNewTokens = tokenParameters(keys).NEW_TOKENS !== undefined;
  const outdated = underWay?.phase === "trust" && !hasNewTokens ? "ca" : "sa";
  return runStep(first.host.forCluster, "end-key-change", {
    parameters: {
      KEYS_STAGE: String(keys.stage),
      PHASE: replacement?.phase ?? "none",
      REPLACED: replacement?.keys.join(" ") ?? "",
      PODS_DEPEND_ON: underWay?.keys.includes(outdated) === true ? outdated : "",
    },
    parent,
    runsAgainFor: { RESTORED: restoreId },
    dependsOn: [kubeletsUpdated],
    publicOutput: true,
  });
}
