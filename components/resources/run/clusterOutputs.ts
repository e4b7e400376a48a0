import type * as pulumi from "@pulumi/pulumi";

import type { ClientAccess, Health, Inventory, NodeAddress } from "../../state/outputs";

/** What a run knows of its cluster. library/clusterComponent.ts makes an output of each value, and documents it. */
export interface ClusterOutputs {
  readonly endpoint: string;
  readonly kubeconfig: pulumi.Output<string>;
  readonly nodes: NodeAddress[];
  readonly etcdEndpoints: string[];
  readonly health: pulumi.Output<Health>;
  readonly inventory: Inventory;
  readonly monitoring: pulumi.Output<ClientAccess> | undefined;
}
