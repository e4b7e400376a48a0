import * as pulumi from "@pulumi/pulumi";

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

/** The same values as the cluster's component has them. */
type ComponentOutputs = Omit<StackOutputs, "nodes" | "inventory" | "monitoring"> & {
  readonly nodes: readonly NodeAddress[];
  readonly inventory: Inventory;
  readonly monitoring: StackOutputs["monitoring"];
};

/** Picks the stack's outputs from the cluster's component. */
export function stackOutputsOf(cluster: ComponentOutputs): StackOutputs {
  const { endpoint, kubeconfig, etcdEndpoints, health, monitoring } = cluster;
  // Pulumi prints the outputs between the plan and its question. A secret takes one line there, and a list of hosts would fill the screen.
  const nodes = pulumi.secret(cluster.nodes);
  const inventory = pulumi.secret(cluster.inventory);
  // Pulumi would warn of an undefined output in every run.
  const optional = monitoring && { monitoring };
  return { endpoint, kubeconfig, nodes, etcdEndpoints, health, inventory, ...optional };
}
