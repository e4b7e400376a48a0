import type * as pulumi from "@pulumi/pulumi";

import type { ControlPlaneSpec } from "../../../config/schema/spec";
import type { HostWithSecrets } from "../hosts/host";
import type { ClusterContext } from "./clusterContext";
import type { Turns } from "./turns";

/** A control plane node, and the Command after which its host has the cluster's keys. */
export interface ControlPlaneWithSecrets extends HostWithSecrets {
  readonly spec: ControlPlaneSpec;
}

/** What the steps of Kubernetes share once the control plane nodes have their secrets. `installControlPlaneSecrets` creates it. */
export interface Cluster extends ClusterContext {
  /** The control plane nodes, in the order of the stack file. */
  readonly controlPlanes: readonly ControlPlaneWithSecrets[];
  /** The first control plane node that is not in maintenance. It runs the steps for the whole cluster. */
  readonly first: ControlPlaneWithSecrets;
  /** Takes nodes out of service and back. Every step that may restart a joined node's kubelet is registered through `turns.take`. */
  readonly turns: Turns;
  /** A text that changes when kubeadm's certificates are due for renewal, so that the control plane nodes' updates run again. */
  readonly certificatesUntil: pulumi.Input<string>;
  /** The user's files for the control plane as a preview may show them, without their secrets. */
  readonly shownFiles: pulumi.Input<string>;
}
