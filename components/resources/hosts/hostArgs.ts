// Describes a host before it has any resource: its entry in the stack file, and how steps reach it.
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import {
  dedicatedLoadBalancersOf,
  etcdHostsOf,
  loadBalancerOfRole,
  type HostEntry,
  type Role,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { loginOf } from "../../../config/sources/logins";
import type { StepTarget } from "../../engine/command";
import { connectionOf } from "../../engine/connection";
import type { StackState } from "../../state/state";

/** A host's entry in the stack file, and the stack that it belongs to. */
export interface HostArgs extends HostEntry {
  readonly config: ClusterConfig;
  readonly state: StackState;
  /** The cluster's id. */
  readonly clusterId: pulumi.Input<string>;
  /** Whether the host is down, and its firewall only learns in a later run which hosts have come and gone (postponedFirewalls.ts). */
  readonly isFirewallPostponed?: boolean;
}

/**
 * Returns the SSH connection of a host, and what else its steps need to know of it.
 *
 * @param dialErrorLimit how often Pulumi's command provider retries a failed SSH connection. Default: never.
 */
export function targetOf(
  { host, role, config }: Omit<HostArgs, "clusterId" | "state">,
  dialErrorLimit?: number,
): StepTarget {
  return {
    isOutOfReach: host.gone || host.maintenance,
    connection: connectionOf(config, host.name, dialErrorLimit),
    host: {
      name: host.name,
      login: loginOf(config, host.name),
      bastion: config.bastion,
      usesAgent: config.spec.ssh.agent,
      isLast: hasOneAvailableHost(role, config.spec),
    },
    roles:
      role === "control-plane" && loadBalancerOfRole(role, config.spec)
        ? [role, "load-balancer"]
        : [role],
    generation: host.generation,
    machineId: host.machineId,
    repeats: config.repeats,
    createdBy: config.createdBy?.get(host.name),
  };
}

/**
 * Whether Pulumi's state has this step of a host. The host's name is taken from `resourceName`, such as `w1` from `cluster-w1`.
 *
 * The name in `HostArgs` can be another host's. If the user deletes the entry w1 and gives its address to a new entry w2, then w1 has no
 * entry any more, and its resources get the `HostArgs` of w2.
 */
export function hasStep({ state }: HostArgs, resourceName: string, step: string): boolean {
  return state.has(`${resourceName.slice(`${state.cluster}-`.length)}-${step}`);
}

/** Whether exactly one host of this role is not in maintenance. It is never true for workers, because the cluster works without them. */
function hasOneAvailableHost(role: Role, spec: Spec): boolean {
  const hosts = {
    "load-balancer": dedicatedLoadBalancersOf(spec),
    etcd: etcdHostsOf(spec),
    "control-plane": spec.controlPlanes,
    worker: [],
  }[role];
  return hosts.filter(({ maintenance }) => !maintenance).length === 1;
}
