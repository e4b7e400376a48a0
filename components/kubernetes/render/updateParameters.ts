// The parameters of a node's update. The step gets them, and the plan compares them with those of the last run. Their order is that of
// the step's standard input, so another order would run every update again.
import { specOfHost } from "../../../config/facts/ownSettings";
import type { NodeSpec } from "../../../config/schema/spec";
import type { KeyState } from "../../pki/keyState";
import { keysParameters, tokenParameters } from "../../pki/parameters";
import type { BuiltParameters } from "../../steps/built";
import { yamlDocument } from "../../text/yaml";
import type { ClusterSettings } from "./clusterSettings";
import { containerdConfig, serviceParameters } from "./containerd";
import {
  imagesConfiguration,
  initConfiguration,
  kubeletArguments,
  kubeletConfiguration,
} from "./kubeadm";
import { apiServerNames } from "./kubeadmCluster";
import { kubeletPatch, ownParameters, patchesParameter } from "./ownSettings";
import { versionParameters } from "./versions";

/** The values of a control plane's update that the settings do not have. `T` is an input of a resource, or in the plan a text. */
export interface ControlPlaneValues<T> {
  readonly clusterId: T;
  /** See `kubeadmRenewal`. */
  readonly certificatesUntil: T;
  /** See `Host.kubeconfigUser`. */
  readonly kubeconfigUser: T;
  /** See `shownFiles`. */
  readonly shownFiles: T;
  /** See `EtcdCluster.membersRemoved`; empty with another topology. */
  readonly membersRemoved: T;
  /** See `lastRestoreId`. */
  readonly restoreId: string;
  /** The digest of an existing etcd's CAs; `undefined` with another topology. */
  readonly etcdCas: T | undefined;
}

/** A control plane's update. */
export interface ControlPlaneUpdate<T> {
  readonly parameters: BuiltParameters<
    "update-control-plane",
    T,
    "CLUSTER_ID" | "CERTIFICATES_UNTIL" | "KUBECONFIG_USER"
  >;
  readonly runsAgainFor: {
    readonly FILES: T;
    readonly CONTAINERD_CONFIG: string;
    readonly REMOVED: T;
    readonly RESTORED?: string;
    readonly ETCD_CAS?: T;
  };
}

/** A worker's update. */
export interface WorkerUpdate {
  readonly parameters: BuiltParameters<"update-worker">;
  readonly runsAgainFor: Readonly<
    Record<"KUBELET_CONFIG" | "CONTAINERD_CONFIG" | "IMAGES", string>
  >;
}

/** Builds the update of a control plane. */
export function controlPlaneUpdate<T>(
  { spec, effective, kubeadm }: ClusterSettings,
  node: NodeSpec,
  keys: KeyState,
  values: ControlPlaneValues<T>,
): ControlPlaneUpdate<T> {
  const { kubernetes, containerd } = specOfHost(effective, node);
  return {
    parameters: {
      ADDRESS: node.address,
      CLUSTER_ID: values.clusterId,
      KUBERNETES_VERSION: spec.kubernetes.version,
      KUBEADM_CONFIG: initConfiguration(kubeadm, node),
      CERTIFICATE_NAMES: apiServerNames(kubeadm).join(" "),
      CERTIFICATES_UNTIL: values.certificatesUntil,
      KUBECONFIG_USER: values.kubeconfigUser,
      ETCD_TOPOLOGY: spec.etcd.topology,
      KUBELET_ARGUMENTS: kubeletArguments(kubernetes.kubeletArguments),
      DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
      ...serviceParameters(effective),
      ...(spec.profile === "hardened" && { PROFILE: spec.profile }),
      ...keysParameters(keys),
      ...ownParameters(kubeadm, spec, node),
      ...(kubeadm.verifiesKubelets && { VERIFY_KUBELETS: "later" }),
    },
    runsAgainFor: {
      FILES: values.shownFiles,
      CONTAINERD_CONFIG: containerdConfig(containerd.settings),
      // Members that joined in a failed run change nothing else here if they have left the stack file again.
      REMOVED: values.membersRemoved,
      // The snapshot may have other settings for kubelets.
      ...(values.restoreId !== "" && { RESTORED: values.restoreId }),
      ...(values.etcdCas !== undefined && { ETCD_CAS: values.etcdCas }),
    },
  };
}

/** Builds the update of a worker. */
export function workerUpdate(
  { effective: spec, kubeadm }: ClusterSettings,
  node: NodeSpec,
  keys: KeyState,
): WorkerUpdate {
  const { kubernetes, containerd } = specOfHost(spec, node);
  return {
    parameters: {
      ...versionParameters(spec, node),
      KUBELET_ARGUMENTS: kubeletArguments(kubernetes.kubeletArguments),
      DRAIN_SECONDS: String(kubernetes.rollout.drainSeconds),
      ...serviceParameters(spec),
      ...(spec.profile === "hardened" && { PROFILE: spec.profile }),
      ...patchesParameter(kubeletPatch(node)),
      ...keysParameters(keys),
      ...tokenParameters(keys),
    },
    // The kubelets' shared settings are in the cluster, and the preparation has brought containerd's, with the sandbox image.
    runsAgainFor: {
      KUBELET_CONFIG: yamlDocument(
        kubeletConfiguration(kubeadm.fragments.kubelet, kubeadm.verifiesKubelets),
      ),
      CONTAINERD_CONFIG: containerdConfig(containerd.settings),
      IMAGES: imagesConfiguration(spec.kubernetes.version, kubernetes.cluster),
    },
  };
}
