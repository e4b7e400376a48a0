// For commands that take hosts down one at a time, such as `kubeadm-ha maintenance`: which hosts they handle, in which order, and whether
// the Kubernetes API goes down with a host. To "maintain" a host here means to take it down with such a command. That is not the same as
// `maintenance: true` in the stack file, which makes these commands skip the host.
import type { Values } from "../../../components/steps/steps";
import { hostLines } from "../../../components/text/records";
import { Failure } from "../../../config/common/failure";
import {
  etcdMembersOf,
  etcdPlacementOf,
  hostEntriesOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
  type Role,
} from "../../../config/facts/topology";
import type { HostSpec, Spec } from "../../../config/schema/spec";

/** A host that can be maintained. */
export interface MaintainedHost {
  readonly name: string;
  readonly address: string;
  readonly role: Role;
}

const isAvailable = ({ maintenance }: HostSpec): boolean => !maintenance;

/** Workers come first, because an update that breaks its host does the least harm there. */
const maintenanceOrder: readonly Role[] = ["worker", "control-plane", "etcd", "load-balancer"];

/** Returns the hosts in the order in which they are maintained. Hosts with `maintenance: true` in the stack file are left out. */
export function maintainedHostsOf(spec: Spec): readonly MaintainedHost[] {
  const available = hostEntriesOf(spec).filter(({ host }) => isAvailable(host));
  return maintenanceOrder
    .flatMap((role) => available.filter((entry) => entry.role === role))
    .map(({ role, host: { name, address } }) => ({ name, address, role }));
}

/** Returns the hosts with these names, or all hosts if no name is given. @throws Failure for an unknown name. */
export function chosenHosts(
  all: readonly MaintainedHost[],
  names: readonly string[],
): readonly MaintainedHost[] {
  const unknown = names.filter((name) => all.every((host) => host.name !== name));
  if (unknown.length > 0) {
    throw new Failure(
      `not in the stack file, or in maintenance there: ${unknown.join(", ")}; the other hosts are ${all.map(({ name }) => name).join(", ")}`,
    );
  }
  return names.length === 0 ? all : all.filter(({ name }) => names.includes(name));
}

/**
 * Returns the parameters that all steps of a host's maintenance get. They are exactly the parameters of the step `verify-host`.
 * `MEMBERS` lists all of etcd's members, but only if this host is one of them.
 * `VIRTUAL_IP` is only set if this host is a load balancer, and another load balancer can take the virtual IP over.
 */
export function maintenanceParametersOf(
  spec: Spec,
  { name, address, role }: MaintainedHost,
): Values<"verify-host"> {
  const members = etcdMembersOf(spec);
  const balancers = availableLoadBalancersOf(spec);
  const canMoveVirtualIp = balancers.length > 1 && balancers.includes(name);
  return {
    ADDRESS: address,
    ROLE: role,
    MEMBERS: members.some((member) => member.name === name) ? hostLines(members) : "",
    VIRTUAL_IP: (canMoveVirtualIp && managedLoadBalancerOf(spec)?.virtualIp) || "",
  };
}

/** Says why the Kubernetes API is unavailable while this host restarts; `undefined` if the API stays available. */
export function outageOf(spec: Spec, { name }: MaintainedHost): string | undefined {
  const etcd = etcdPlacementOf(spec);
  const balancers = availableLoadBalancersOf(spec);
  const controlPlanes = spec.controlPlanes.filter(isAvailable);
  if (controlPlanes.length === 1 && controlPlanes[0]?.name === name)
    return "no other control plane is in service";
  // An etcd with one or two members has no quorum while a member restarts. `size` counts all members, and `hosts` are those in the stack.
  if (etcd.size <= 2 && etcd.hosts.some((member) => member.name === name))
    return `etcd has only ${etcd.size === 1 ? "this member" : "two members"}`;
  if (balancers.length === 1 && balancers[0] === name) return "it is the only load balancer";
  return undefined;
}

/** The names of the load balancers that the stack installs and that are not in maintenance. */
export function availableLoadBalancersOf(spec: Spec): readonly string[] {
  return loadBalancerHostsOf(spec)
    .filter(isAvailable)
    .map(({ name }) => name);
}

/** Whether a host runs pods. */
export function isNode({ role }: MaintainedHost): boolean {
  return role === "worker" || role === "control-plane";
}
