import type * as pulumi from "@pulumi/pulumi";

import type { ClientAccess, Health, Inventory, NodeAddress } from "../components/state/outputs";

/** The outputs of a stack whose cluster is in its stack file. */
export interface StackOutputs {
  /** Where the Kubernetes API is reached: `https://host:port`. */
  readonly endpoint: string;
  /** An administrator's kubeconfig (secret), once the cluster works. */
  readonly kubeconfig: pulumi.Output<string>;
  /** The control plane nodes and the workers. */
  readonly nodes: readonly NodeAddress[];
  /** Where an external or existing etcd serves the API servers; empty with stacked etcd. */
  readonly etcdEndpoints: readonly string[];
  /** What the last smoke test found, and when. */
  readonly health: pulumi.Output<Health>;
  /** Hosts, roles and logins. */
  readonly inventory: Inventory;
  /** How Prometheus logs in to Kubernetes' components (secret); only with the setting `monitoring`. */
  readonly monitoring?: pulumi.Output<ClientAccess>;
}

/** Picks the stack's outputs from the cluster's component. */
export function stackOutputsOf(
  cluster: Omit<StackOutputs, "monitoring"> & { readonly monitoring: StackOutputs["monitoring"] },
): StackOutputs {
  const { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, monitoring } = cluster;
  // Pulumi would warn of an undefined output in every run.
  const optional = monitoring && { monitoring };
  return { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, ...optional };
}
