// The types of the cluster's outputs. The package's users compile against them, so this file imports nothing.

/** A control plane node or a worker. */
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
  /** When the cluster was verified, by the clock of the verifying host. A run only verifies it when something has changed. */
  readonly verifiedAt: string;
  /** The nodes and etcd hosts that were down or in maintenance, and so were not verified. */
  readonly unavailable: readonly string[];
  /** The checks that a policy in the cluster has prevented. The field is missing if there are none. */
  readonly notChecked?: readonly string[];
}

/** A host of the cluster, and how to log in to it. */
export interface InventoryHost {
  readonly name: string;
  readonly role: "load-balancer" | "etcd" | "control-plane" | "worker";
  /** The address that other hosts use. */
  readonly address: string;
  /** The host's SSH login, `user@host:port`. */
  readonly ssh: string;
  /** Whether the host is in maintenance. The field is missing if it is not. */
  readonly maintenance?: true;
}

/** A description of the cluster for other programs. It contains no secret. */
export interface Inventory {
  readonly name: string;
  readonly kubernetesVersion: string;
  /** The version of an external etcd. */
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
