import { ciliumVersion } from "../../../config/constants/cilium";
import type { Spec } from "../../../config/schema/spec";
import { otherNetworks } from "../../network/daemons";
import { podNetworkOf } from "../../network/podNetwork";
import type { Values } from "../../steps/steps";

/**
 * Builds the parameters with which the step `check-members` checks that the cluster can have the wanted pod network.
 *
 * @param ownManifest the text of `network.cni.file`.
 */
export function networkCheckParameters(
  spec: Spec,
  ownManifest: string | undefined,
): Pick<Values<"check-members">, "NETWORK_PLUGIN" | "OTHER_NETWORKS" | "CILIUM_SETTINGS"> {
  const { cni } = spec.network;
  return {
    NETWORK_PLUGIN: cni.plugin,
    OTHER_NETWORKS: otherNetworks(podNetworkOf(spec).manifest(ownManifest) ?? ""),
    // For example, `1.20.5 tunnel false wireguard`. The step refuses the changes of these values that a running Cilium cannot take.
    CILIUM_SETTINGS:
      cni.plugin === "cilium"
        ? `${ciliumVersion} ${cni.routing} ${cni.replaceKubeProxy} ${cni.encryption}`
        : "",
  };
}
