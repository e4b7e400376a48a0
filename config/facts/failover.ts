// The timers and other values that follow from `failover: fast`, the setting that makes a cluster react sooner to a dead machine
// (docs/configure/failover.md).
import { minor } from "semver";

import { valueAt } from "../common/tree";
import type { HostAddress, Spec } from "../schema/spec";
import { apiServerPort } from "./ports";
import { endpointText, loadBalancerHostsOf } from "./topology";

/** The timers that decide how soon Kubernetes reacts to a dead node, in seconds. */
export interface Timers {
  /** The duration of a node's Lease. The kubelet renews the Lease four times within this time. */
  readonly lease: number;
  /** A node that has not renewed its Lease for this time is not Ready. */
  readonly grace: number;
  /** The pods of a node that is not Ready are evicted after this time. */
  readonly toleration: number;
  /** Another controller manager takes over this long after the leader has died. */
  readonly leaderLease: number;
  /** The leading controller manager exits when it could not renew its lease for this time. */
  readonly renewDeadline: number;
}

/** Kubernetes' default timers. Before 1.32, `grace` was 40 seconds. */
export const defaultTimers: Timers = {
  lease: 40,
  grace: 50,
  toleration: 300,
  leaderLease: 15,
  renewDeadline: 10,
};

/** The timers of `failover: fast`. docs/develop/design.md#failover explains how they depend on each other. */
export const fastTimers: Timers = {
  ...defaultTimers,
  lease: 12,
  grace: 16,
  toleration: 30,
  leaderLease: 12,
};

/** The first minor version of Kubernetes (1.34) whose Services can prefer a pod on the client's own node. */
export const nodeDnsFrom = 34;

/** Whether the stack file has `failover: fast`. */
export function hasFastFailover({ failover }: Pick<Spec, "failover">): boolean {
  return failover === "fast";
}

/**
 * Whether each node gets a DNS server of its own: a copy of kubeadm's CoreDNS pod, which the usual Service prefers for that node's pods.
 *
 * NodeLocal DNS is not used, because it would need another image, another Corefile and rules for Cilium. Nor is
 * `internalTrafficPolicy: Local`, because it cannot fall back to another node's server.
 */
export function hasNodeDns(spec: Spec): boolean {
  const { version, cluster } = spec.kubernetes;
  const hasCoreDns = valueAt(cluster, "dns.disabled") !== true;
  return hasFastFailover(spec) && hasCoreDns && minor(version) >= nodeDnsFrom;
}

/**
 * The environment variables with which Kubernetes' client library gives up a dead connection to the API after 3 + 4 seconds. By default
 * that takes 45 seconds, in which a kubelet renews no Lease and kube-proxy learns of no dead pod. Empty without `failover: fast`.
 */
export function clientEnvironmentOf(
  spec: Pick<Spec, "failover">,
): readonly { readonly name: string; readonly value: string }[] {
  if (!hasFastFailover(spec)) return [];
  return [
    // A client pings the API after 3 seconds of silence instead of 30, and waits 4 seconds for the answer. When the virtual IP moves, idle
    // watches and all clients on the host that had the address only learn from this ping that their connections are dead.
    { name: "HTTP2_READ_IDLE_TIMEOUT_SECONDS", value: "3" },
    { name: "HTTP2_PING_TIMEOUT_SECONDS", value: "4" },
  ];
}

/**
 * The API's `host:port` for a control plane node's kubelet and controller manager; `undefined` without `failover: fast`. It is the
 * cluster's endpoint, or the node's own API server if there is no load balancer.
 */
export function failoverServerOf(spec: Spec, { address }: HostAddress): string | undefined {
  if (!hasFastFailover(spec)) return undefined;
  return spec.loadBalancer.kind === "none" ? `${address}:${apiServerPort}` : endpointText(spec);
}

/** Whether the stack's own load balancers keep the endpoint available when any one machine dies. */
export function endpointSurvivesMachine(spec: Spec): boolean {
  return spec.controlPlanes.length > 1 && loadBalancerHostsOf(spec).length > 1;
}
