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
  /** The cluster's id. A file on the host, the marker, has this id, so that no other stack changes the host. */
  readonly clusterId: pulumi.Input<string>;
}

/**
 * Returns the SSH connection of a host, and what else its steps need to know of it.
 *
 * @param dialErrorLimit how often the command plugin itself retries a failed connection. Default: never.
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
      isLast: hasOneHost(role, config.spec),
    },
    roles:
      role === "control-plane" && loadBalancerOfRole(role, config.spec)
        ? [role, "load-balancer"]
        : [role],
    generation: host.generation,
    machineId: host.machineId,
    // These numbers make steps run once more after a run that did not finish.
    repeats: config.repeats,
    // These are the Pulumi resources of the machine, if the user's program creates it.
    createdBy: config.createdBy?.get(host.name),
  };
}

/**
 * Whether the state has a step of a host. The host's name is taken from `resourceName`, such as `w1` from `cluster-w1`.
 *
 * `args.host.name` would not do: a deleted host whose address another entry has got has no entry, and borrows that other entry as `args`.
 */
export function hasStep({ state }: HostArgs, resourceName: string, step: string): boolean {
  return state.has(`${resourceName.slice(`${state.cluster}-`.length)}-${step}`);
}

/** Whether only one host is available for a role that the cluster cannot do without. */
function hasOneHost(role: Role, spec: Spec): boolean {
  const hosts = {
    "load-balancer": dedicatedLoadBalancersOf(spec),
    etcd: etcdHostsOf(spec),
    "control-plane": spec.controlPlanes,
    worker: [],
  }[role];
  return hosts.filter(({ maintenance }) => !maintenance).length === 1;
}
