import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import type { NodeSpec, Spec } from "../../../config/schema/spec";
import type { ClusterSettings } from "../../render/kubernetes/clusterSettings";
import type { KubeadmCluster } from "../../render/kubernetes/kubeadmCluster";
import type { EndpointMove } from "../../state/endpointMove";
import type { StackState } from "../../state/state";
import type { HostWithSecrets } from "../hosts/host";
import { Hosts } from "../hosts/hosts";
import type { Leaf } from "../pki/certificates";
import { ClusterPki } from "../pki/clusterPki";
import { Turns } from "./turns";

/** What Kubernetes needs of an external etcd: see `EtcdCluster`. */
export interface ExternalEtcd {
  /** The wanted members are recorded; what would cost etcd its quorum has been refused. */
  readonly membersChecked: remote.Command;
  /** Changes when members were removed. */
  readonly membersRemoved: pulumi.Output<string>;
  /** The joins, after which all members are healthy. */
  readonly joined: readonly remote.Command[];
  /** How API servers log in. */
  readonly apiServerClient: Leaf;
  /** See `replaceEtcdCa`. No member and no control plane may get its certificates before. */
  readonly caReplaced: remote.Command | undefined;
  /** With the setting `adopt`: the running etcd has accepted a certificate of the stack, and has a snapshot. */
  readonly takenOver: remote.Command | undefined;
}

/** What Kubernetes is built on. */
export interface Foundation {
  /** What the logical names of its resources begin with. */
  readonly name: string;
  /** The cluster's component. */
  readonly parent: pulumi.Resource;
  readonly config: ClusterConfig;
  /** What earlier runs have done. */
  readonly state: StackState;
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** The endpoint answers once these are there. */
  readonly endpointReady: readonly pulumi.Resource[];
  /** `undefined` for a cluster whose endpoint has never moved. */
  readonly move: EndpointMove | undefined;
  /** With stacked etcd each control plane brings its member, and an existing etcd has no resources. */
  readonly etcd: ExternalEtcd | undefined;
  /** The settings, with those of the profile. */
  readonly spec: Spec;
  /** What all kubeadm configurations of this cluster share. */
  readonly kubeadm: KubeadmCluster;
  /** What the builders of parameters take. */
  readonly settings: ClusterSettings;
  /** The id of the last restore of etcd; empty for none. */
  readonly restoreId: string;
  /** The parent of the add-ons, and of the steps that come before the joins. */
  readonly beforeJoins: pulumi.Resource;
  /** The parent of the steps that come after the joins. */
  readonly afterJoins: pulumi.Resource;
}

/** A node, and the Command after which it has the secrets of its role. */
export interface NodeWithSecrets extends HostWithSecrets {
  readonly spec: NodeSpec;
}

/** What all steps of a cluster share once its control planes have their secrets. */
export interface Cluster extends Foundation {
  /** In the order of the stack file. */
  readonly controlPlanes: readonly NodeWithSecrets[];
  /** The control plane that runs the steps for the whole cluster. */
  readonly first: NodeWithSecrets;
  /** Every step that may restart a member's kubelet is registered through this. */
  readonly turns: Turns;
}
