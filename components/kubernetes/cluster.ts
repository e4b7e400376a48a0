import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import type { Spec } from "../../config/schema/spec";
import { Part } from "../engine/part";
import type { EtcdCluster } from "../etcd/etcdCluster";
import { lastRestoreId } from "../etcd/restoreProgress";
import type { Hosts } from "../hosts/hosts";
import type { ClusterPki } from "../pki/clusterPki";
import type { StackState } from "../plan/state";
import type { Turns } from "../turns/turns";
import { clusterSettings, type ClusterSettings } from "./render/clusterSettings";
import type { KubeadmCluster } from "./render/kubeadmCluster";

/** What Kubernetes is built on. */
export interface Foundation {
  readonly config: ClusterConfig;
  /** What earlier runs have done. */
  readonly state: StackState;
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** The endpoint answers once these are there. */
  readonly endpointReady: readonly pulumi.Resource[];
  /** An external etcd. With stacked etcd each control plane brings its member, and an existing one has no resources. */
  readonly etcd: EtcdCluster | undefined;
  /** Every step that may restart a member's kubelet is registered through this. */
  readonly turns: Turns;
}

/** What all steps of one Kubernetes cluster share. */
export interface Cluster extends Foundation {
  /** What the logical names of its resources begin with. */
  readonly name: string;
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

/** Begins a Kubernetes cluster. Nothing runs on a host yet. */
export function clusterOn(
  name: string,
  foundation: Foundation,
  opts: pulumi.ComponentResourceOptions,
): Cluster {
  const settings = clusterSettings(foundation.config.spec, foundation.pki.encryptsSecrets);
  const { effective: spec, kubeadm } = settings;
  return {
    ...foundation,
    settings,
    name,
    spec,
    kubeadm,
    restoreId: lastRestoreId(foundation.state, "check-members", spec.restore),
    beforeJoins: new Part("ClusterInitialization", name, {}, opts),
    afterJoins: new Part("ClusterVerification", name, {}, opts),
  };
}
