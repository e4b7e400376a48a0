import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import {
  dedicatedLoadBalancersOf,
  etcdHostsOf,
  loadBalancerOfRole,
  type HostEntry,
  type Role,
} from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { StepTarget } from "../engine/command";
import { connectionOf, loginOf } from "../engine/connection";

/** A host's entry in the stack file, and the stack that it belongs to. */
export interface HostArgs extends HostEntry {
  readonly config: ClusterConfig;
  /** The cluster's id; the host's marker carries it. */
  readonly clusterId: pulumi.Input<string>;
}

/**
 * Where the steps of a host run.
 *
 * @param dialErrorLimit see `connectionOf`.
 */
export function targetOf(
  { host, role, config }: Omit<HostArgs, "clusterId">,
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
    repeats: config.repeats,
    createdBy: config.createdBy?.get(host.name),
  };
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
