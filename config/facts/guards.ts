// Decides which guards a cluster needs. A guard is a small service of ours that checks the servers behind a load balancer or a client,
// and cuts the connections to a server that has failed (docs/develop/design.md#the-guards).
import type { ManagedLoadBalancerSpec, Spec } from "../schema/spec";
import { portEntriesOf } from "./forwardedPorts";
import { managedLoadBalancerOf } from "./topology";

/**
 * An etcd member passes this check if it has a leader and can serve a linearizable read. Alarms are excluded, because all members share
 * them. `/livez` would pass without a leader, `/readyz` would fail for the alarm CORRUPT, and early releases of etcd 3.5 have neither.
 */
export const memberHealthPath = "/health?exclude=NOSPACE&exclude=CORRUPT";

/**
 * Whether a guard watches the API servers. nginx always needs one, because it has no health checks. HAProxy needs one if it can
 * choose among servers with stacked etcd, because its own checks then wait out an election.
 *
 * @param balancer a host's load balancer, which may be the former one; `undefined` if it has none.
 */
export function hasApiGuard(spec: Spec, balancer: ManagedLoadBalancerSpec | undefined): boolean {
  const kind = balancer?.kind;
  const checksTooSlowly = spec.etcd.topology === "stacked" && spec.controlPlanes.length > 1;
  return kind === "nginx" || (kind === "haproxy" && checksTooSlowly);
}

/** Whether a guard watches the nodes behind the forwarded ports. */
export function hasNodeGuard(spec: Spec): boolean {
  return portEntriesOf(spec).length > 0;
}

/** Whether any host has a guard. With an external etcd, each API server has a guard that watches the etcd members. */
export function hasGuards(spec: Spec): boolean {
  return (
    spec.etcd.topology === "external" ||
    hasApiGuard(spec, managedLoadBalancerOf(spec)) ||
    hasNodeGuard(spec)
  );
}
