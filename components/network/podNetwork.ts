import type { Spec } from "../../config/schema/spec";
import { endpointOf } from "../../config/facts/topology";
import { flannelManifest } from "./flannel";

/**
 * The manifest of the pod network; `undefined` if the user installs one later.
 *
 * @param ownManifest the user's manifest, for `network.cni.plugin: manifest`.
 */
export function podNetworkManifest(
  spec: Spec,
  ownManifest: string | undefined,
): string | undefined {
  const { cni, podSubnet } = spec.network;
  switch (cni.plugin) {
    case "flannel":
      return flannelManifest(cni, { podSubnet, endpoint: endpointOf(spec) });
    case "manifest":
      return ownManifest;
    case "none":
      return undefined;
  }
}
