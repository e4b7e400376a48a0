// Builds the parameters of a node's update, the step that applies new versions and settings to a node that has joined. A run passes them to
// the step, and the plan compares them with those of the last run. components/steps/node.ts explains each parameter.
import { failoverServerOf } from "../../../config/facts/failover";
import { specWithOverrides } from "../../../config/facts/ownSettings";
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

/** The values of a control plane node's update that do not come from the settings. `T` is a Pulumi input, or in the plan a string. */
export interface ControlPlaneValues<T> {
  readonly clusterId: T;
  /** kubeadm's certificates that expire before this time are renewed. */
  readonly certificatesUntil: T;
  /** The user whose ~/.kube/config is written; empty for none. */
  readonly kubeconfigUser: T;
  /** The user's files on the node, as a preview may show them: a secret file has a fingerprint in place of its text. */
  readonly shownFiles: T;
  /** A value that changes when members of an external etcd are removed; empty with another topology. */
  readonly membersRemoved: T;
  /** The id of the last restore; empty for none. */
  readonly restoreId: string;
  /** The digest of an existing etcd's CAs; `undefined` with another topology. */
  readonly etcdCas: T | undefined;
}

/** The inputs of a control plane node's update. */
export interface ControlPlaneUpdate<T> {
  /** The script's variables. The three that are named here have the type `T`. */
  readonly parameters: BuiltParameters<
    "update-control-plane",
    T,
    "CLUSTER_ID" | "CERTIFICATES_UNTIL" | "KUBECONFIG_USER"
  >;
  /** Values that the script does not read. A change of one makes the step run again. */
  readonly runsAgainFor: Partial<Record<TriggerName<"update-control-plane">, T | string>>;
}

/** The inputs of a worker's update. */
export interface WorkerUpdate {
  readonly parameters: BuiltParameters<"update-worker">;
  /** Values that the script does not read. A change of one makes the step run again. */
  readonly runsAgainFor: Partial<Record<TriggerName<"update-worker">, string>>;
}

/** Builds the update of a control plane node. */
export function controlPlaneUpdate<T>(
  { spec, effective, kubeadm }: ClusterSettings,
  node: NodeSpec,
  keys: KeyState,
  values: ControlPlaneValues<T>,
): ControlPlaneUpdate<T> {
  const { containerd } = specWithOverrides(effective, node);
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
      // These parameters carry the node's own settings. They take `spec`, not `effective`, so that the node can override the profile.
      ...ownParameters(kubeadm, spec, node),
      FAILOVER_SERVER: failoverServerOf(spec, node),
      // `later` keeps the API server from beginning to verify kubelets, which only get their serving certificates later in the run. At its
      // end, the run repeats this step with `now`.
      VERIFY_KUBELETS: kubeadm.verifiesKubelets ? "later" : undefined,
    },
    runsAgainFor: {
      FILES: values.shownFiles,
      CONTAINERD_CONFIG: containerdConfig(containerd.settings),
      // Etcd members may have joined in a failed run, and then been removed from the stack file. Only this value shows that removal.
      REMOVED: values.membersRemoved,
      // A restored snapshot may have other settings for kubelets.
      RESTORED: values.restoreId,
      ETCD_CAS: values.etcdCas,
    },
  };
}

/** Builds the update of a worker. */
export function workerUpdate(
  { effective, kubeadm }: ClusterSettings,
  node: NodeSpec,
  keys: KeyState,
): WorkerUpdate {
  const { kubernetes, containerd } = specWithOverrides(effective, node);
  return {
    parameters: {
      ...versionParameters(effective, node),
      ...nodeUpdateParameters(effective, node),
      ...patchesParameter(kubeletPatch(node)),
      ...keysParameters(keys),
      ...tokenParameters(keys),
    },
    // The script takes the kubelets' shared settings from the cluster, and the step `prepare` has already delivered containerd's settings.
    runsAgainFor: {
      KUBELET_CONFIG: yamlDocument(
        kubeletConfiguration(kubeadm.fragments.kubelet, kubeadm.verifiesKubelets),
      ),
      CONTAINERD_CONFIG: containerdConfig(containerd.settings),
      IMAGES: imagesConfiguration(effective.kubernetes.version, kubernetes.cluster),
    },
  };
}

/** Builds the parameters that both kinds of update share. */
function nodeUpdateParameters(effective: Spec, node: NodeSpec): ValuesOf<typeof nodeUpdate> {
  const { kubernetes } = specWithOverrides(effective, node);
  return {
    KUBELET_ARGUMENTS: kubeletArguments(kubernetes.kubeletArguments),
    DRAIN_SECONDS: String(kubernetes.rollout.drainSeconds),
    ...nodeServiceParameters(effective),
    PROFILE: effective.profile === "hardened" ? effective.profile : undefined,
    ...servedPortsParameter(effective, node.name),
  };
}

/** Builds the settings of a node's services, for its preparation and its update. */
export function nodeServiceParameters(spec: Spec): ValuesOf<typeof nodeServices> {
  return {
    CONTAINERD_PACKAGE: spec.containerd.package,
    OPEN_FILES: String(spec.containerd.openFiles),
    CLIENT_ENVIRONMENT: clientEnvironmentLines(spec),
  };
}
