// The types of what a cluster's Kubernetes resources, such as the nodes and the pod network, get from the parts that are created first.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import type { Spec } from "../../../config/schema/spec";
import type { ClusterSettings } from "../../render/kubernetes/clusterSettings";
import type { KubeadmCluster } from "../../render/kubernetes/kubeadmCluster";
import type { EndpointMove } from "../../state/endpointMove";
import type { StackState } from "../../state/state";
import type { Hosts } from "../hosts/hosts";
import type { Leaf } from "../pki/certificates";
import type { ClusterPki } from "../pki/clusterPki";

/** What the steps of Kubernetes need to know of an external etcd. The component `EtcdCluster` provides it. */
export interface ExternalEtcd {
  /** The step that records the wanted members, and refuses a change that would cost etcd its quorum. */
  readonly membersChecked: remote.Command;
  /** A text that changes when members were removed, so that the API servers' updates run again. */
  readonly membersRemoved: pulumi.Output<string>;
  /** The steps that join the members. All members are healthy after these steps. */
  readonly joined: readonly remote.Command[];
  /** The client certificate and key with which the API servers log in to etcd. */
  readonly apiServerClient: Leaf;
  /** The last step that gives etcd a new CA, if the previous CA's key was lost. No host may get its certificates before that step. */
  readonly caReplaced: remote.Command | undefined;
  /** Only with the setting `adopt`: the step after which the running etcd has accepted a certificate of the stack, and has a snapshot. */
  readonly takenOver: remote.Command | undefined;
}

/** What Kubernetes is built on: the settings, the state, the keys, the prepared hosts, etcd and the endpoint. */
export interface ClusterContext {
  /** The name of the cluster's component. The logical names of all its resources begin with this name. */
  readonly name: string;
  /** The cluster's component. */
  readonly parent: pulumi.Resource;
  /** The user's settings, with the secrets and the files that they name. */
  readonly config: ClusterConfig;
  /** What earlier runs have done. */
  readonly state: StackState;
  /** The cluster's CAs and keys. */
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** The resources after which the API's endpoint accepts connections. */
  readonly endpointReady: readonly pulumi.Resource[];
  /** The latest change of the API's endpoint to another address; `undefined` if the endpoint has never changed. */
  readonly move: EndpointMove | undefined;
  /** The external etcd; `undefined` with a stacked or an existing etcd, which have no component. */
  readonly etcd: ExternalEtcd | undefined;
  /** The user's settings, together with the settings that `profile` and `failover` add. */
  readonly spec: Spec;
  /** What all kubeadm configurations of this cluster share. */
  readonly kubeadm: KubeadmCluster;
  /** The settings in the form that the functions of components/render/ take. */
  readonly settings: ClusterSettings;
  /** The id of the last restore of etcd; empty if there has been no restore. */
  readonly restoreId: string;
  /** The Pulumi parent of the steps that come before the nodes join, and of the step that installs the pod network. */
  readonly beforeJoins: pulumi.Resource;
  /** The Pulumi parent of the steps that come after the nodes have joined. */
  readonly afterJoins: pulumi.Resource;
}
