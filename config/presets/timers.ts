// Works out how soon a cluster reacts to a dead node. The setting `failover` chooses a preset of timers: Kubernetes' defaults, or shorter
// ones with `fast`. The user's own arguments for the control plane, and settings for the kubelet, override the preset.
import { defaultTimers, fastTimers, hasFastFailover, type Timers } from "../facts/failover";
import type { Spec } from "../schema/spec";
import { usersArgumentsOf } from "./arguments";
import type { Component } from "./controls";

const secondsPerUnit: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1, ms: 0.001 };

/** Returns the timers that are in effect, in seconds. The type {@link Timers} explains each. */
export function timersOf(spec: Pick<Spec, "failover" | "kubernetes">): Timers {
  const preset = hasFastFailover(spec) ? fastTimers : defaultTimers;
  const usersSeconds = (component: Component, name: string): number | undefined => {
    const [, value] =
      usersArgumentsOf(spec, component).findLast(([argumentName]) => argumentName === name) ?? [];
    return value === undefined ? undefined : secondsIn(value);
  };
  // If the user has set any of the leader election's three times, the preset is not applied to them. Kubernetes' default then holds.
  const electionTimers = hasUsersElectionTimes(spec) ? defaultTimers : preset;
  const usersNodeLease = spec.kubernetes.kubelet["nodeLeaseDurationSeconds"];
  return {
    // The kubelet treats 0 and an empty value as "use the default".
    lease:
      usersNodeLease === undefined ? preset.lease : Number(usersNodeLease) || defaultTimers.lease,
    grace: usersSeconds("controllerManager", "node-monitor-grace-period") ?? preset.grace,
    toleration:
      usersSeconds("apiServer", "default-unreachable-toleration-seconds") ?? preset.toleration,
    leaderLease:
      usersSeconds("controllerManager", "leader-elect-lease-duration") ??
      electionTimers.leaderLease,
    renewDeadline:
      usersSeconds("controllerManager", "leader-elect-renew-deadline") ?? preset.renewDeadline,
  };
}

/** Whether the user has set one of the leader election's three times. The three must fit each other, so kubeadm-ha then sets none. */
export function hasUsersElectionTimes(spec: Pick<Spec, "kubernetes">): boolean {
  return usersArgumentsOf(spec, "controllerManager").some(([name]) =>
    /^leader-elect-(lease-duration|renew-deadline|retry-period)$/.test(name),
  );
}

/** Reads a whole number, or a duration of Go such as `1m30s`. Any other text gives `undefined`: the component itself refuses it. */
function secondsIn(text: string): number | undefined {
  if (/^\d+$/.test(text)) return Number(text);
  if (!/^(\d+(\.\d+)?(h|ms|m|s))+$/.test(text)) return undefined;
  return [...text.matchAll(/([\d.]+)([a-z]+)/g)].reduce(
    (sum, [, amount, unit = ""]) => sum + Number(amount) * (secondsPerUnit[unit] ?? 0),
    0,
  );
}
