import type * as pulumi from "@pulumi/pulumi";

import type { ClientAccess, Health, Inventory, NodeAddress } from "../components/state/outputs";

/** The outputs of a stack whose cluster is in its stack file. */
export interface StackOutputs {
  /** Where the Kubernetes API is reached: `https://host:port`. */
  readonly endpoint: string;
  /** An administrator's kubeconfig (secret), once the cluster works. */
  readonly kubeconfig: pulumi.Output<string>;
  /** The control plane nodes and the workers (secret). */
  readonly nodes: pulumi.Output<readonly NodeAddress[]>;
  /** Where an external or existing etcd serves the API servers; empty with stacked etcd. */
  readonly etcdEndpoints: readonly string[];
  /** What the last smoke test found, and when. */
  readonly health: pulumi.Output<Health>;
  /** Hosts, roles and logins (secret). */
  readonly inventory: pulumi.Output<Inventory>;
  /** How Prometheus logs in to Kubernetes' components (secret); only with the setting `monitoring`. */
  readonly monitoring?: pulumi.Output<ClientAccess>;
}
