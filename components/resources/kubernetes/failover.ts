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
 * a time (docs/develop/design.md#failover). A cluster gets these steps if it has `failover: fast`, or if it had the setting and must switch
 * back.
 *
 * @returns the last Command, which is `controlPlanesUpdated` without such steps.
 */
export function useLoadBalancer(
  { spec, state, turns, restoreId, afterJoins: parent }: Cluster,
  controlPlanes: readonly JoinedNode[],
  controlPlanesUpdated: remote.Command,
): remote.Command {
  let last = controlPlanesUpdated;
  for (const { host, uid, joined } of controlPlanes) {
    const parameters = failoverParameters(spec, host);
    const isFast = Boolean(parameters.FAILOVER_SERVER);
    const hadStep = state.has(`${host.name}-use-load-balancer`);
    if (!isFast && !hadStep) continue;
    // The kubelet may restart, so `turns.take` puts the checks of the node's applications around the step.
    last = turns.take(host, "use-load-balancer", [last, joined], (dependsOn) =>
      runStep(host, "use-load-balancer", {
        parameters,
        parent,
        // The step runs again after a new join and after a restore. It also does when a control plane node begins or ends a maintenance:
        // that node may miss an upgrade, so the others use their own API servers until it is back.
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
