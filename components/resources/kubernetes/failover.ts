import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { controlPlanesAway, failoverParameters } from "../../render/kubernetes/failover";
import type { Cluster } from "./cluster";
import type { JoinedNode } from "./join";

/**
 * Points the kubelet and the controller manager of one control plane node after the other at the load balancer
 * (docs/develop/design.md#failover). Only a cluster that has or had `failover: fast` gets these steps.
 *
 * @param controlPlanesUpdated a Command that follows the updates of all control plane nodes.
 * @returns the last Command, which is `after` without such steps.
 */
export function useLoadBalancer(
  { spec, state, turns, restoreId, afterJoins: parent }: Cluster,
  controlPlanes: readonly JoinedNode[],
  controlPlanesUpdated: remote.Command,
): remote.Command {
  let last = controlPlanesUpdated;
  for (const { host, uid, joined } of controlPlanes) {
    const parameters = failoverParameters(spec, host);
    if (!parameters.FAILOVER_SERVER && !state.has(`${host.name}-use-load-balancer`)) continue;
    last = turns.take(host, "use-load-balancer", [last, joined], (dependsOn) =>
      runStep(host, "use-load-balancer", {
        parameters,
        parent,
        runsAgainFor: {
          JOINED_AS: uid,
          RESTORED: restoreId,
          IN_MAINTENANCE: controlPlanesAway(spec),
        },
        dependsOn,
      }),
    );
  }
  return last;
}
