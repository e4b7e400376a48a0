// The parameters of a node's update. The step gets them, and the plan compares them with those of the last run.
import { failoverServerOf } from "../../../config/facts/failover";
import { specOfHost } from "../../../config/facts/ownSettings";
import type { NodeSpec, Spec } from "../../../config/schema/spec";
import type { KeyState } from "../../state/keyState";
import { nodeServices } from "../../steps/common";
import { nodeUpdate } from "../../steps/node";
import type { BuiltParameters, TriggerName, ValuesOf } from "../../steps/steps";
import { yamlDocument } from "../../text/yaml";
import { keysParameters, tokenParameters } from "../keys/parameters";
import { servedPortsParameter } from "../turns/servedPorts";
import type { ClusterSettings } from "./clusterSettings";
import { containerdConfig } from "./containerd";
import { clientEnvironmentLines } from "./failover";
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
  readonly runsAgainFor: Partial<Record<TriggerName<"update-control-plane">, T | string>>;
}

/** A worker's update. */
export interface WorkerUpdate {
  readonly parameters: BuiltParameters<"update-worker">;
  readonly runsAgainFor: Partial<Record<TriggerName<"update-worker">, string>>;
}

/** Builds the update of a control plane. */
export function controlPlaneUpdate<T>(
  { spec, effective, kubeadm }: ClusterSettings,
  node: NodeSpec,
  keys: KeyState,
  values: ControlPlaneValues<T>,
): ControlPlaneUpdate<T> {
  const { containerd } = specOfHost(effective, node);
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
      ...nodeUpdateParameters(effective, node),
      ...keysParameters(keys),
      ...ownParameters(kubeadm, spec, node),
      FAILOVER_SERVER: failoverServerOf(spec, node),
      VERIFY_KUBELETS: kubeadm.verifiesKubelets ? "later" : undefined,
    },
    runsAgainFor: {
      FILES: values.shownFiles,
      CONTAINERD_CONFIG: containerdConfig(containerd.settings),
      // Members that joined in a failed run change nothing else here if they have left the stack file again.
      REMOVED: values.membersRemoved,
      // The snapshot may have other settings for kubelets.
      RESTORED: values.restoreId,
      ETCD_CAS: values.etcdCas,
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
      ...nodeUpdateParameters(spec, node),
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

/** What the updates of control planes and workers share. @param spec the settings, with those of the profile. */
function nodeUpdateParameters(spec: Spec, node: NodeSpec): ValuesOf<typeof nodeUpdate> {
  const { kubernetes } = specOfHost(spec, node);
  return {
    KUBELET_ARGUMENTS: kubeletArguments(kubernetes.kubeletArguments),
    DRAIN_SECONDS: String(kubernetes.rollout.drainSeconds),
    ...nodeServiceParameters(spec),
    PROFILE: spec.profile === "hardened" ? spec.profile : undefined,
    ...servedPortsParameter(spec, node.name),
  };
}

/** The settings of a node's services, for its preparation and its update. */
export function nodeServiceParameters(spec: Spec): ValuesOf<typeof nodeServices> {
  return {
    CONTAINERD_PACKAGE: spec.containerd.package,
    OPEN_FILES: String(spec.containerd.openFiles),
    CLIENT_ENVIRONMENT: clientEnvironmentLines(spec),
  };
}
