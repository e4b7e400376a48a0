import type { Problem } from "../../common/problem";
import { hasFastFailover, type Timers } from "../../facts/failover";
import { specWithOverrides } from "../../facts/ownSettings";
import { isKubernetesNode } from "../../facts/topology";
import { timersOf } from "../../presets/timers";
import type { Settings } from "./rule";

/**
 * With `failover: fast`, checks that the user's timers and ours cannot take a healthy node for dead (docs/develop/design.md#failover).
 * Any controller manager may be the one that watches a kubelet, so each is compared with the kubelet that has the longest Lease.
 */
export function timerProblems(
  settings: Settings<"failover" | "kubernetes" | "containerd" | "hosts">,
): Problem[] {
  if (!hasFastFailover(settings)) return [];
  const nodes = settings.hosts
    .filter(({ role }) => isKubernetesNode(role))
    .map(({ role, host }) => ({
      role,
      name: host.name,
      timers: timersOf(specWithOverrides(settings, host)),
    }));
  const [slowest] = nodes.toSorted((a, b) => b.timers.lease - a.timers.lease);
  if (slowest === undefined) return [];
  const { lease } = slowest.timers;
  const tooHasty = nodes.find(
    ({ role, timers }) => role === "control-plane" && timers.grace < minGraceSeconds(timers, lease),
  );
  if (tooHasty === undefined) return [];
  const { grace, renewDeadline } = tooHasty.timers;
  const message =
    `healthy nodes would lose their pods: the controller manager on ${tooHasty.name} has a node-monitor-grace-period of ${grace} s, ` +
    `and a leader-elect-renew-deadline of ${renewDeadline} s, and the kubelet on ${slowest.name} has a nodeLeaseDurationSeconds of ${lease}; ` +
    `set node-monitor-grace-period to at least ${minGraceSeconds(tooHasty.timers, lease)}s, or remove your own values of these three`;
  return [{ path: "failover", message }];
}

/**
 * The shortest safe grace period. A controller manager takes a node for dead when it has seen no renewal of the node's Lease for that long.
 * The period must cover the Lease's duration, `lease`. It must also outlast a controller manager that has lost the API, and so sees no
 * renewals until it exits after `renewDeadline`. The last renewal that it saw may be `lease / 4` older, which is the kubelet's interval.
 */
function minGraceSeconds({ renewDeadline }: Timers, lease: number): number {
  return Math.max(lease, Math.floor(renewDeadline + lease / 4) + 1);
}
