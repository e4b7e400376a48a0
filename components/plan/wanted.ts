// What a stack file asks for, in the parameters that the steps would get. So the plan compares like with like.
import type { RenderedCharts } from "../../config/charts/renderCharts";
import { specOfHost } from "../../config/facts/ownSettings";
import { withProfile } from "../../config/profile/withProfile";
import type { NodeSpec, Spec } from "../../config/schema/spec";
import type { Addon } from "../../config/sources/addons";
import type { ControlPlaneFiles } from "../../config/sources/controlPlaneFiles";
import type { StackSettings } from "../../config/sources/stackSettings";
import { containerdConfig, serviceParameters } from "../kubernetes/render/containerd";
import { shownFiles } from "../kubernetes/render/controlPlaneFiles";
import {
  imagesConfiguration,
  initConfiguration,
  kubeletArguments,
  kubeletConfiguration,
} from "../kubernetes/render/kubeadm";
import { kubeadmCluster, type KubeadmCluster } from "../kubernetes/render/kubeadmCluster";
import { kubeletPatch, ownParameters, patchesParameter } from "../kubernetes/render/ownSettings";
import { versionParameters } from "../kubernetes/render/versions";
import type { KeyChange } from "../pki/keyChange";
import { yamlDocument } from "../text/yaml";
import type { Parameters, StackState } from "./state";

/** A stack file, with the local files that it names. */
export interface Asked extends Pick<StackSettings, "spec" | "lostHosts" | "logins"> {
  readonly cniManifest: string | undefined;
  readonly addons: readonly Addon[];
  /** Default: none. */
  readonly charts?: RenderedCharts;
  /** Whether the file has a list of workers, which may be empty. */
  readonly listsWorkers: boolean;
  /** `undefined` if a preview does not know them. */
  readonly secretFiles: ControlPlaneFiles | undefined;
  /** See `encryptsSecrets`. */
  readonly encryptsSecrets: boolean;
  readonly keys: KeyChange;
  readonly hasOwnCa: boolean;
  /** Whether the user's file has the checksums of a release of etcd. Default: it has all. */
  readonly hasChecksums?: (release: string) => boolean;
  /** Whether a text contains a value that a preview does not know. */
  readonly isUnknown: (text: string) => boolean;
  readonly now: Date;
}

/** The same with what follows from it. */
export interface Wanted extends Asked {
  /** The settings, with those of the profile. */
  readonly effective: Spec;
  readonly kubeadm: KubeadmCluster;
}

/** Adds the profile's settings and kubeadm's. */
export function wantedOf(asked: Asked): Wanted {
  const effective = withProfile(asked.spec);
  const kubeadm = { ...kubeadmCluster(effective), encryptsSecrets: asked.encryptsSecrets };
  return { ...asked, effective, kubeadm };
}

/** Those parameters of a node's update that can restart something. */
export function wantedUpdate(state: StackState, wanted: Wanted, node: NodeSpec): Parameters {
  const { spec, effective, kubeadm } = wanted;
  const { kubernetes, containerd } = specOfHost(effective, node);
  const ofAllNodes = {
    ...versionParameters(spec, node),
    KUBELET_ARGUMENTS: kubeletArguments(kubernetes.kubeletArguments),
    CONTAINERD_CONFIG: containerdConfig(containerd.settings),
    ...serviceParameters(spec),
    ...(spec.profile === "hardened" && { PROFILE: spec.profile }),
  };
  if (spec.controlPlanes.some(({ name }) => name === node.name)) {
    return {
      ...ofAllNodes,
      KUBEADM_CONFIG: initConfiguration(kubeadm, node),
      ...ownParameters(kubeadm, spec, node),
      FILES: wantedFiles(state, wanted, node.name),
    };
  }
  return {
    ...ofAllNodes,
    KUBELET_CONFIG: yamlDocument(
      kubeletConfiguration(kubeadm.fragments.kubelet, kubeadm.verifiesKubelets),
    ),
    IMAGES: imagesConfiguration(spec.kubernetes.version, kubernetes.cluster),
    ...patchesParameter(kubeletPatch(node)),
  };
}

/** The fingerprints of secret files are made with the key of the service accounts, which every control plane has got. */
function wantedFiles(state: StackState, wanted: Wanted, host: string): string | undefined {
  const key = state.applied(`${host}-certificates`)?.["SERVICE_ACCOUNT_KEY"];
  if (key === undefined || wanted.secretFiles === undefined)
    return state.applied(`${host}-update`)?.["FILES"];
  return shownFiles(wanted.effective.kubernetes.files, wanted.secretFiles, key);
}
