import type { ClusterConfig } from "../../config/clusterConfig";
import type { SshLogin } from "../../config/facts/logins";
import {
  endpointText,
  etcdVersionOf,
  hostEntriesOf,
  managedLoadBalancerOf,
  type Role,
} from "../../config/facts/topology";
import { loginOf } from "../engine/connection";

/** A host of the cluster, and how to log in to it. */
export interface InventoryHost {
  readonly name: string;
  readonly role: Role;
  /** The address that other hosts use. */
  readonly address: string;
  /** Its SSH login, `user@host:port`. */
  readonly ssh: string;
  /** Only there when it is true. */
  readonly maintenance?: true;
}

/** What the cluster consists of, for other programs: no secret is in it. */
export interface Inventory {
  readonly name: string;
  readonly kubernetesVersion: string;
  /** Of an external etcd. */
  readonly etcdVersion?: string;
  /** Where the Kubernetes API is reached, `host:port`. */
  readonly endpoint: string;
  readonly virtualIp?: string;
  /** The jump host. */
  readonly bastion?: string;
  readonly hosts: readonly InventoryHost[];
}

/** The inventory of a stack file's cluster. */
export function inventoryOf({ spec, logins, bastion }: ClusterConfig): Inventory {
  const virtualIp = managedLoadBalancerOf(spec)?.virtualIp;
  const ssh = ({ host, port, user }: SshLogin): string => `${user}@${host}:${port}`;
  return {
    name: spec.name,
    kubernetesVersion: spec.kubernetes.version,
    ...(spec.etcd.topology === "external" && { etcdVersion: etcdVersionOf(spec, spec.etcd) }),
    endpoint: endpointText(spec),
    ...(virtualIp !== undefined && { virtualIp }),
    ...(bastion !== undefined && { bastion: ssh(bastion) }),
    hosts: hostEntriesOf(spec).map(({ role, host: { name, address, maintenance } }) => ({
      name,
      role,
      address,
      ssh: ssh(loginOf({ logins }, name)),
      ...(maintenance && { maintenance }),
    })),
  };
}
