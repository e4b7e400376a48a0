import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { NodeSpec } from "../../config/schema/spec";
import type { Host } from "../hosts/host";
import type { ClusterInitialization } from "./clusterInitialization";
import { runStep } from "../engine/command";
import { joinedAs } from "../steps/ownOutput";
import { joinConfiguration } from "./render/kubeadm";

/** What a {@link ClusterNode} needs. */
export interface ClusterNodeArgs {
  readonly spec: NodeSpec;
  readonly host: Host;
  readonly cluster: ClusterInitialization;
}

/** What differs between the joins of control planes and workers. */
interface JoinArgs {
  /** Changes when the join credential was written, which the join deletes. */
  readonly credential?: pulumi.Input<string>;
  /** The join that must have ended before this one begins. */
  readonly joinsAfter?: remote.Command | undefined;
}

/** A member of the cluster. */
export abstract class ClusterNode extends pulumi.ComponentResource {
  readonly spec: NodeSpec;
  readonly host: Host;
  /** The join, which does nothing on a host that is a member already. */
  readonly joined: remote.Command;
  /** The Node's UID: a new one means that the host joined again. See {@link joinedAs}. */
  readonly uid: pulumi.Output<string>;

  protected constructor(
    type: string,
    { spec, host, cluster }: ClusterNodeArgs,
    { credential = "", joinsAfter }: JoinArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(`kubeadm-ha:index:${type}`, host.resourceName, {}, opts);
    this.spec = spec;
    this.host = host;
    const role = host.role === "control-plane" ? "control-plane" : "worker";
    this.joined = runStep(
      `${host.resourceName}-join`,
      "join",
      host.target,
      {
        ROLE: role,
        ADDRESS: host.address,
        CLUSTER_ID: cluster.clusterId,
        ENDPOINT: cluster.kubeadm.endpoint,
        KUBECONFIG_USER: host.kubeconfigUser,
        KUBEADM_CONFIG: joinConfiguration(cluster.kubeadm, spec, role),
        ETCD_TOPOLOGY: cluster.etcdTopology,
      },
      {
        parent: this,
        runsAgainFor: { RESTORED: cluster.restoreId, CREDENTIAL: credential },
        dependsOn: [host.certificatesInstalled, cluster.controlPlanesUpdated, joinsAfter],
        publicOutput: true,
      },
    );
    this.uid = joinedAs(this.joined);
    this.registerOutputs();
  }
}
