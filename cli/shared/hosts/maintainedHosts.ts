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

/** Workers come first: if an update breaks its host, it costs the least there. */
const maintenanceOrder: readonly Role[] = ["worker", "control-plane", "etcd", "load-balancer"];

/** The hosts of a stack that are not in maintenance by its stack file, in the order of their maintenance. */
export function maintainedHostsOf(spec: Spec): readonly MaintainedHost[] {
  const available = hostEntriesOf(spec).filter(({ host }) => isAvailable(host));
  return maintenanceOrder
    .flatMap((role) => available.filter((entry) => entry.role === role))
    .map(({ role, host: { name, address } }) => ({ name, address, role }));
}

/** The hosts with these names; all without names. @throws Failure for a name that is not among them. */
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

/** What the steps of a host's maintenance need. */
export function parametersOf(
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

/** Why the API is unavailable while a host restarts; undefined if it stays available. */
export function outageOf(spec: Spec, { name }: MaintainedHost): string | undefined {
  const etcd = etcdPlacementOf(spec);
  const balancers = availableLoadBalancersOf(spec);
  const controlPlanes = spec.controlPlanes.filter(isAvailable);
  if (controlPlanes.length === 1 && controlPlanes[0]?.name === name)
    return "no other control plane is in service";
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
