// The faults that `kubeadm-ha drill` can cause on purpose, and the checks that the cluster can survive each of them.
import { isIPv4 } from "node:net";

import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import {
  endpointOf,
  hostsOf,
  quorumOf,
  managedLoadBalancerOf,
} from "../../../config/facts/topology";
import { timersOf } from "../../../config/presets/timers";
import type { Spec } from "../../../config/schema/spec";
import { isUp, type Part } from "../../shared/health/cluster";
import { problemLines, type Status } from "../../shared/health/status";
import { refuseExistingEtcd } from "../../shared/hosts/existingEtcd";

/** The faults that can be practiced, and what each does. */
export const faults = {
  "virtual-ip": "stops keepalived on the load balancer that has the virtual IP",
  "load-balancer": "stops HAProxy or nginx on the load balancer that has the virtual IP",
  "api-server": "kills an API server",
  "etcd-leader": "kills the etcd member that is the leader",
  "control-plane": "disconnects a control plane node from all other hosts of the cluster",
  node: "takes a node away until Kubernetes has replaced its pods",
} as const;

/** The usual seconds of a fault: long enough for elections and health checks, and too short for Kubernetes to evict a pod. */
export const shortFaultSeconds = 30;

/** A step on a host is ended after an hour, so a fault must be shorter. */
const longestFaultSeconds = 1800;

/** The name of a fault. */
export type Fault = keyof typeof faults;

/** A fault on a host. */
export interface PlannedFault {
  readonly host: string;
  /**
   * The parameters of the step `begin-drill`. `ACTION` is one of:
   * - `stop` or `kill`: ends the service or static pod `TARGET`.
   * - `isolate`: disconnects the host from the addresses in `PEERS`, and stops the service `TARGET` if there is one.
   * - `remove`: like `isolate`, but also cuts off the host's pods, as a loss of power would.
   */
  readonly parameters: Pick<Values<"begin-drill">, "ACTION" | "TARGET" | "PEERS">;
  /** After how many seconds the host ends the fault. */
  readonly seconds: number;
}

/**
 * Chooses the host for a fault.
 *
 * @param node the node that the fault `node` takes away.
 * @throws Failure if the cluster is not healthy, lacks the component that is to fail, or could not do without that component.
 */
export function planFault(fault: Fault, spec: Spec, status: Status, node = ""): PlannedFault {
  requireHealth(status);
  const { loadBalancers, apiServers, etcd } = status;
  const quorum = quorumOf(etcd.length);
  const balancer = managedLoadBalancerOf(spec);
  const plan = (host: string, ACTION: Action, TARGET: string, PEERS = ""): PlannedFault => ({
    host,
    parameters: { ACTION, TARGET, PEERS },
    seconds: faultSecondsOf(fault, spec),
  });
  const disconnect = (host: string, action: Action): PlannedFault => {
    const runsOneOf = (parts: readonly Part[]): boolean => parts.some(({ name }) => name === host);
    if (runsOneOf(apiServers)) requireSurvivors(apiServers, 1, "API server");
    if (runsOneOf(etcd)) requireSurvivors(etcd, quorum, "etcd member");
    // A disconnected load balancer must not keep the virtual IP, so its keepalived is stopped too.
    const hasKeepalived = balancer?.virtualIp !== undefined && runsOneOf(loadBalancers);
    return plan(host, action, hasKeepalived ? "keepalived" : "", peersOf(host, spec));
  };
  switch (fault) {
    case "virtual-ip":
    case "load-balancer": {
      const holder = loadBalancers.find(({ hasVirtualIp }) => hasVirtualIp);
      if (balancer === undefined || holder === undefined)
        throw new Failure(
          "this stack has no virtual IP, which another load balancer could take over",
        );
      requireSurvivors(loadBalancers, 1, "load balancer");
      // `balancer.kind`, haproxy or nginx, is also the name of the service.
      return plan(holder.name, "stop", fault === "virtual-ip" ? "keepalived" : balancer.kind);
    }
    case "api-server":
      requireSurvivors(apiServers, 1, "API server");
      return plan(randomWorkingHost(apiServers), "kill", "kube-apiserver");
    case "etcd-leader": {
      refuseExistingEtcd(spec, "causes no faults in it", "choose another fault");
      requireSurvivors(etcd, quorum, "etcd member");
      const leader = etcd.find((member) => member.leader);
      if (leader === undefined) throw new Failure("etcd has no leader now; try again");
      return plan(leader.name, "kill", "etcd");
    }
    case "control-plane":
      return disconnect(randomWorkingHost(apiServers), "isolate");
    case "node":
      // The cluster is healthy, so a node that is not up can only be in maintenance.
      if (!status.nodes.some((candidate) => candidate.name === node && isUp(candidate)))
        throw new Failure(`${node} is in maintenance, so no fault was caused`);
      return disconnect(node, "remove");
  }
}

/** Returns how long a fault lasts. Only the fault `node` is long enough for Kubernetes to move pods, even after a change of leader. */
export function faultSecondsOf(fault: Fault, spec: Spec): number {
  // Kubernetes evicts a silent node's pods after `grace` (until the node is NotReady) plus `toleration`. If the controller manager's leader
  // was on that node, the election of another leader adds `leaderLease`. All three are in seconds.
  const { leaderLease, grace, toleration } = timersOf(spec);
  if (fault === "node") {
    const untilEviction = Math.ceil(leaderLease + grace + toleration);
    const forReplacementsToStart = shortFaultSeconds;
    return Math.min(untilEviction + forReplacementsToStart, longestFaultSeconds);
  }
  // A node that returns needs up to 25 seconds to be Ready, and must keep its pods. With very short timers, a fault still lasts 10 seconds.
  const longestWithoutEviction = Math.floor(grace + toleration) - 25;
  return Math.min(shortFaultSeconds, Math.max(10, longestWithoutEviction));
}

type Action = PlannedFault["parameters"]["ACTION"];

function requireHealth({ state, problems, changing }: Status): void {
  if (state !== "healthy") {
    throw new Failure(
      `the cluster is ${state}, so no fault was caused:\n${problemLines(problems)}`,
    );
  }
  if (changing.length === 0) return;
  throw new Failure(
    `a run, a backup, a maintenance or another drill is under way on ${changing.join(", ")}, so no fault was caused`,
    "try again later",
  );
}

/** Throws unless `needed` parts still work after one more has failed. A part in maintenance cannot take over, so it does not count. */
function requireSurvivors(parts: readonly Part[], needed: number, what: string): void {
  const others = parts.filter(isUp).length - 1;
  if (others >= needed) return;
  throw new Failure(
    `if one more ${what} fails, only ${others} of ${parts.length} would work, and ${needed} are needed; no fault was caused`,
  );
}

function randomWorkingHost(parts: readonly Part[]): string {
  const up = parts.filter(isUp);
  return up[Math.floor(Math.random() * up.length)]?.name ?? "";
}

/** Returns the addresses of all other hosts and of the API's endpoint, separated by commas. */
function peersOf(host: string, spec: Spec): string {
  const others = hostsOf(spec).flatMap(({ name, address }) => (name === host ? [] : [address]));
  // The endpoint may be a DNS name, which is left out: the host's firewall rule takes only IPv4 addresses.
  const addresses = [...others, managedLoadBalancerOf(spec)?.virtualIp, endpointOf(spec).host];
  return [...new Set(addresses)]
    .filter((address) => address !== undefined && isIPv4(address))
    .join(",");
}
