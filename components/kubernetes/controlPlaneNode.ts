import type * as pulumi from "@pulumi/pulumi";

import { ClusterNode, type ClusterNodeArgs } from "./clusterNode";

/** What a {@link ControlPlaneNode} needs. */
export interface ControlPlaneArgs extends ClusterNodeArgs {
  /** The control plane before this one in the stack file. */
  readonly previous: ControlPlaneNode | undefined;
}

/** A control plane: API server, controller manager, scheduler and, with stacked etcd, an etcd member. */
export class ControlPlaneNode extends ClusterNode {
  constructor(args: ControlPlaneArgs, opts: pulumi.ComponentResourceOptions) {
    const { previous, cluster } = args;
    // With stacked etcd a join asks etcd for a new member, which only one may do at a time (docs/adr/0024).
    const joinsAfter = cluster.etcdTopology === "stacked" ? previous?.joined : undefined;
    super("ControlPlaneNode", args, { joinsAfter }, opts);
  }
}
