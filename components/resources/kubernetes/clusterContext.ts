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
  /** The members' joins, after which all members are healthy. */
  readonly joined: readonly remote.Command[];
  /** The client certificate with which the API servers log in to etcd. */
  readonly apiServerClient: Leaf;
  /** The last step of the replacement of a lost CA of etcd, if there is one. No host may get its certificates before that step. */
  readonly caReplaced: remote.Command | undefined;
  /** With the setting `adopt`, the step after which the running etcd has accepted a certificate of the stack, and has a snapshot. */
  readonly takenOver: remote.Command | undefined;
}

/** What Kubernetes is built on: the settings, the state, the keys, the prepared hosts, etcd and the endpoint. */
export interface ClusterContext {
  /** The name of the cluster's component. The logical names of all its resources begin with this name. */
  readonly name: string;
  /** The cluster's component. */
  readonly parent: pulumi.Resource;
  readonly config: ClusterConfig;
  /** What earlier runs have done. */
  readonly state: StackState;
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** The resources after which the API's endpoint accepts connections. */
  readonly endpointReady: readonly pulumi.Resource[];
  /** The last move to another endpoint; `undefined` for a cluster whose endpoint has never moved. */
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
  /** The parent of the steps that come before the joins, and of the step that installs the pod network. */
  readonly beforeJoins: pulumi.Resource;
  /** The parent of the steps that come after the joins. */
  readonly afterJoins: pulumi.Resource;
}
