// The package's users compile against these types, so this file imports nothing.

/** A control plane or a worker. */
export interface NodeAddress {
  readonly name: string;
  /** The address that other hosts use. */
  readonly address: string;
}

/** What the last verification found. */
export interface Health {
  readonly nodes: number;
  readonly controlPlanes: number;
  readonly etcdMembers: number;
  readonly podNetwork: boolean;
  /** By the clock of the host that verified: it runs only when something has changed. */
  readonly verifiedAt: string;
  /** Hosts of nodes and of etcd's members that were down or in maintenance, and so were not verified. */
  readonly unavailable: readonly string[];
  /** The checks that a policy in the cluster has prevented. Only there when there are any. */
  readonly notChecked?: readonly string[];
}

/** A host of the cluster, and how to log in to it. */
export interface InventoryHost {
  readonly name: string;
  readonly role: "load-balancer" | "etcd" | "control-plane" | "worker";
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

/** What a client needs to log in to the Kubernetes API: PEM texts. */
export interface ClientAccess {
  readonly caCertificate: string;
  readonly clientCertificate: string;
  readonly clientKey: string;
}
