// Works out how soon a cluster reacts to a dead node, from the setting `failover` and the user's own arguments.
import { defaultTimers, fastTimers, hasFastFailover, type Timers } from "../facts/failover";
import type { Spec } from "../schema/spec";
import { usersArgumentsOf } from "./arguments";
import type { Component } from "./controls";

const secondsPerUnit: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1, ms: 0.001 };

/** The timers that hold with these settings: the user's values where there are any, and otherwise the values of `failover`. */
export function timersOf(spec: Pick<Spec, "failover" | "kubernetes">): Timers {
  const preset = hasFastFailover(spec) ? fastTimers : defaultTimers;
  const usersSeconds = (component: Component, name: string): number | undefined => {
    const [, value] =
      usersArgumentsOf(spec, component).findLast(([argumentName]) => argumentName === name) ?? [];
    return value === undefined ? undefined : secondsIn(value);
  };
  // If the user has set any time of the leader election, the preset sets none, so the lease falls back to Kubernetes' default.
  const electionTimers = hasUsersElectionTimes(spec) ? defaultTimers : preset;
  const usersNodeLease = spec.kubernetes.kubelet["nodeLeaseDurationSeconds"];
  return {
    // The kubelet takes 0, like an empty value, for its default.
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

/** Whether the user has set one of the three times of the leader election. They must fit each other, so we then set none of them. */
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
