// The stack's outputs that follow from the stack file alone: `endpoint`, `nodes`, `etcdEndpoints` and `inventory`.
import type { ClusterConfig } from "../../../config/clusterConfig";
import {
  endpointText,
  etcdEndpointsOf,
  etcdVersionOf,
  hostEntriesOf,
  managedLoadBalancerOf,
  nodesOf,
} from "../../../config/facts/topology";
import { loginOf, type SshLogin } from "../../../config/sources/logins";
import type { Inventory, NodeAddress } from "../../state/outputs";

/** Where a cluster's parts are reached. */
interface ClusterAddresses {
  /** The Kubernetes API: `https://host:port`. */
  readonly endpoint: string;
  readonly nodes: NodeAddress[];
  /** The addresses of an external or existing etcd; empty with stacked etcd. */
  readonly etcdEndpoints: string[];
}

/** The addresses of a stack file's cluster. */
export function clusterAddressesOf({ spec }: ClusterConfig): ClusterAddresses {
  return {
    endpoint: `https://${endpointText(spec)}`,
    nodes: nodesOf(spec).map(({ name, address }) => ({ name, address })),
    etcdEndpoints: spec.etcd.topology === "stacked" ? [] : [...etcdEndpointsOf(spec.etcd)],
  };
}

/** Returns the cluster's name, versions and endpoint, and each host's role, address and login. */
export function inventoryOf({ spec, logins, bastion }: ClusterConfig): Inventory {
  const virtualIp = managedLoadBalancerOf(spec)?.virtualIp;
  const sshAddressOf = ({ host, port, user }: SshLogin): string => `${user}@${host}:${port}`;
  return {
    name: spec.name,
    kubernetesVersion: spec.kubernetes.version,
    ...(spec.etcd.topology === "external" && { etcdVersion: etcdVersionOf(spec, spec.etcd) }),
    endpoint: endpointText(spec),
    ...(virtualIp !== undefined && { virtualIp }),
    ...(bastion !== undefined && { bastion: sshAddressOf(bastion) }),
    hosts: hostEntriesOf(spec).map(({ role, host: { name, address, maintenance } }) => ({
      name,
      role,
      address,
      ssh: sshAddressOf(loginOf({ logins }, name)),
      ...(maintenance && { maintenance }),
    })),
  };
}
