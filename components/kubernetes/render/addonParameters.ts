import type { RenderedCharts } from "../../../config/charts/renderCharts";
import type { HostAddress } from "../../../config/schema/spec";
import { podNetworkOf } from "../../network/podNetwork";
import type { BuiltParameters } from "../../steps/built";
import { yamlDocument } from "../../text/yaml";
import { clusterProofParameters, dualStackParameter } from "./clusterProof";
import type { ClusterSettings } from "./clusterSettings";
import { drainRbac } from "./drainRbac";
import { initConfiguration, kubeProxyConfiguration } from "./kubeadm";

/**
 * Builds the parameters of the step `addons`, for the run and for the plan.
 *
 * @param host the control plane that runs the step.
 */
export function addonParameters(
  { effective: spec, kubeadm }: ClusterSettings,
  {
    cniManifest,
    charts,
  }: { readonly cniManifest: string | undefined; readonly charts?: RenderedCharts },
  host: HostAddress,
): BuiltParameters<"addons"> {
  const { DNS_ADDRESS, DNS_DOMAIN, POD_NETWORK_HELP } = clusterProofParameters(spec);
  const chart = charts?.network;
  return {
    CNI_MANIFEST: podNetworkOf(spec).manifest(cniManifest) ?? "",
    ...(chart && { CNI_CHART: JSON.stringify({ ...chart.applied, manifest: undefined }) }),
    KUBEADM_CONFIG: initConfiguration(kubeadm, host),
    KUBE_PROXY_CONFIG: yamlDocument(kubeProxyConfiguration(kubeadm)),
    DRAIN_RBAC: drainRbac(),
    DNS_ADDRESS,
    DNS_DOMAIN,
    POD_NETWORK_HELP,
    ...dualStackParameter(spec),
  };
}
