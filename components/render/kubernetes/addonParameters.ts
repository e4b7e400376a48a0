import type { RenderedCharts } from "../../../config/charts/renderCharts";
import { hasNodeDns } from "../../../config/facts/failover";
import type { HostAddress } from "../../../config/schema/spec";
import { podNetworkOf } from "../../network/podNetwork";
import { yesIf } from "../../steps/definition";
import type { BuiltParameters } from "../../steps/steps";
import { yamlDocument, yamlDocuments } from "../../text/yaml";
import type { ClusterSettings } from "./clusterSettings";
import { clientEnvironmentLines } from "./failover";
import { initConfiguration, kubeProxyConfiguration } from "./kubeadm";
import { smokeTestParameters } from "./smokeTest";

/**
 * Builds the parameters of the step `addons`, which installs kube-proxy, CoreDNS and the pod network. The run and the plan both use them.
 *
 * The second argument has the pod network, if the user supplies it: as a manifest, or as the chart `charts.network`.
 *
 * @param host the control plane node that runs the step.
 */
export function addonParameters(
  { effective: spec, kubeadm }: ClusterSettings,
  {
    cniManifest,
    charts,
  }: { readonly cniManifest: string | undefined; readonly charts?: RenderedCharts },
  host: HostAddress,
): BuiltParameters<"addons"> {
  const { DNS_ADDRESS, DNS_DOMAIN, POD_NETWORK_HELP, DUAL_STACK } = smokeTestParameters(spec);
  const chart = charts?.network;
  return {
    CNI_MANIFEST: podNetworkOf(spec).manifest(cniManifest) ?? "",
    // `applied` describes the rendered chart, with its release and its hooks. Its manifest is left out, because CNI_MANIFEST has it.
    CNI_CHART: chart && JSON.stringify({ ...chart.applied, manifest: undefined }),
    KUBEADM_CONFIG: initConfiguration(kubeadm, host),
    KUBE_PROXY_CONFIG: yamlDocument(kubeProxyConfiguration(kubeadm)),
    DRAIN_RBAC: drainRbac(),
    DNS_ADDRESS,
    DNS_DOMAIN,
    POD_NETWORK_HELP,
    DUAL_STACK,
    CLIENT_ENVIRONMENT: clientEnvironmentLines(spec),
    NODE_DNS: yesIf(hasNodeDns(spec)),
  };
}

const rbacGroup = "rbac.authorization.k8s.io";
const drainRoleName = "kubeadm-ha:drain";

/**
 * Builds the role that lets kubelets list PodDisruptionBudgets. A node drains itself with its kubelet's credential. If an eviction is
 * refused, the node needs this role to name the budget that prevents it.
 */
export function drainRbac(): string {
  return yamlDocuments([
    {
      apiVersion: `${rbacGroup}/v1`,
      kind: "ClusterRole",
      metadata: { name: drainRoleName },
      rules: [{ apiGroups: ["policy"], resources: ["poddisruptionbudgets"], verbs: ["list"] }],
    },
    {
      apiVersion: `${rbacGroup}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: drainRoleName },
      roleRef: { apiGroup: rbacGroup, kind: "ClusterRole", name: drainRoleName },
      subjects: [{ kind: "Group", name: "system:nodes", apiGroup: rbacGroup }],
    },
  ]);
}
