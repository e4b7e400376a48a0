import { ciliumVersion } from "../../../config/facts/cilium";
import type { CniSpec, Spec } from "../../../config/schema/spec";
import { otherNetworks } from "../../network/daemons";
import { podNetworkOf } from "../../network/podNetwork";

/** What `components/scripts/kubernetes/check-network.sh` compares with the cluster. */
export interface NetworkCheckParameters {
  readonly NETWORK_PLUGIN: CniSpec["plugin"];
  /** See `otherNetworks`. */
  readonly OTHER_NETWORKS: string;
  /** Cilium's version, `routing`, `replaceKubeProxy` and `encryption`, separated by spaces; empty with another pod network. */
  readonly CILIUM_SETTINGS: string;
}

/**
 * The parameters of the step `check-members` that are about the pod network.
 *
 * @param ownManifest the text of `network.cni.file`.
 */
export function networkCheckParameters(
  spec: Spec,
  ownManifest: string | undefined,
): NetworkCheckParameters {
  const { cni } = spec.network;
  return {
    NETWORK_PLUGIN: cni.plugin,
    OTHER_NETWORKS: otherNetworks(podNetworkOf(spec).manifest(ownManifest) ?? ""),
    CILIUM_SETTINGS:
      cni.plugin === "cilium"
        ? `${ciliumVersion} ${cni.routing} ${cni.replaceKubeProxy} ${cni.encryption}`
        : "",
  };
}
