// Builds the parameters about the roster that follow from the stack file alone.
import { apiServerPort } from "../../../config/facts/ports";
import { endpointText, loadBalancerOfRole, type Role } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";

/** Lists where a host can ask for the roster. The endpoint also leads to control plane nodes that were added while the host was off. */
export function rosterServers(spec: Spec): string {
  const servers = spec.controlPlanes.map(({ address }) => `${address}:${apiServerPort}`);
  return [endpointText(spec), ...servers.sort()].join(" ");
}

/** Lists the services that a host of this role stops when it stands down. */
export function servicesThatStandDown(role: Role, spec: Spec): string {
  const balancer = loadBalancerOfRole(role, spec);
  return [
    ...(balancer?.virtualIp === undefined ? [] : ["keepalived"]),
    ...(balancer === undefined ? [] : [balancer.kind]),
    ...(role === "control-plane" ? ["kubelet"] : []),
    ...(role === "etcd" ? ["etcd"] : []),
  ].join(" ");
}
