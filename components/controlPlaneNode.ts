import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { NodeSpec } from "../config/schema/spec";
import type { OrderedOptions } from "./engine/orderedOptions";
import type { Host } from "./resources/hosts/host";
import type { ClusterContext } from "./resources/kubernetes/clusterContext";
import { joinCluster, type JoinedNode } from "./resources/kubernetes/join";

/** What a {@link ControlPlaneNode} needs. */
export interface ControlPlaneNodeArgs {
  /** The cluster that the node joins. */
  readonly cluster: ClusterContext;
  /** The node's entry in the stack file. */
  readonly spec: NodeSpec;
  /** The node's machine, with its packages and images installed. */
  readonly host: Host;
  /** The step that has put the cluster's keys on the host. It is created outside this component, because `kubeadm init` needs it too. */
  readonly secretsInstalled: remote.Command;
}

/**
 * A member of the control plane: an API server, a controller manager, a scheduler and, with stacked etcd, an etcd member.
 *
 * The component runs `kubeadm join` after the resources of `opts.dependsOn`. The join does nothing on a host that is a member already,
 * such as the host that has run `kubeadm init`.
 *
 * Unlike a worker's, the node's update is no part of the component: all running control plane nodes are updated before the first new one
 * joins, because no node may be newer than an API server (resources/kubernetes/controlPlaneUpdates.ts).
 */
export class ControlPlaneNode extends pulumi.ComponentResource implements JoinedNode {
  readonly spec: NodeSpec;
  readonly host: Host;
  /** The Command that runs `kubeadm join`. Resources that need this node depend on this Command. */
  readonly joined: remote.Command;
  /** The UID of the node's Node object. */
  readonly uid: pulumi.Output<string>;

  constructor(name: string, args: ControlPlaneNodeArgs, { dependsOn, ...opts }: OrderedOptions) {
    super("kubeadm-ha:index:ControlPlaneNode", name, {}, opts);
    const { cluster, spec, host, secretsInstalled } = args;

    const { joined, uid } = joinCluster(
      cluster,
      { spec, host, secretsInstalled },
      { parent: this, dependsOn },
    );

    this.spec = spec;
    this.host = host;
    this.joined = joined;
    this.uid = uid;
    this.registerOutputs();
  }
}
