import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import {
  controlPlaneNamesInMaintenance,
  failoverParameters,
} from "../../render/kubernetes/failover";
import type { Cluster } from "./cluster";
import type { JoinedNode } from "./join";

/**
 * Points each control plane node's kubelet and controller manager at the load balancer instead of the node's own API server, one node at
 * a time (docs/develop/design.md#failover). The setting `failover: fast` asks for this. If the user removes that setting, the nodes keep
 * the step, which then points the components back at each node's own API server.
 *
 * @param controlPlanesUpdated the Command after which these steps begin.
 * @returns the last Command, or `controlPlanesUpdated` if no node needs the step.
 */
export function applyFailoverIfSet(
  { spec, state, turns, restoreId, afterJoins: parent }: Cluster,
  controlPlanes: readonly JoinedNode[],
  controlPlanesUpdated: remote.Command,
): remote.Command {
  let last = controlPlanesUpdated;
  for (const { host, uid, joined } of controlPlanes) {
    const parameters = failoverParameters(spec, host);
    // FAILOVER_SERVER, the address that the components are to use, is only set with `failover: fast`.
    const isFast = Boolean(parameters.FAILOVER_SERVER);
    const hadStep = state.has(`${host.name}-use-load-balancer`);
    if (!isFast && !hadStep) continue;
    // The kubelet may restart, so the step runs in a turn.
    last = turns.take(host, "use-load-balancer", [last, joined], (dependsOn) =>
      runStep(host, "use-load-balancer", {
        parameters,
        parent,
        // The step runs again when one of these values changes: after a new join, after a restore of etcd, and when a maintenance begins
        // or ends. A control plane node in maintenance may miss an upgrade, so the others use their own API servers until it is back.
        runsAgainFor: {
          JOINED_AS: uid,
          RESTORED: restoreId,
          IN_MAINTENANCE: controlPlaneNamesInMaintenance(spec),
        },
        dependsOn,
      }),
    );
  }
  return last;
}
