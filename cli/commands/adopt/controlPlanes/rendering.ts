// Lets a host's own kubeadm render the control plane's manifests from trial settings, without installing them. `kubeadm-ha adopt`
// compares the result with the manifests that run.
import { initConfiguration } from "../../../../components/render/kubernetes/kubeadm";
import type { KubeadmCluster } from "../../../../components/render/kubernetes/kubeadmCluster";
import { podPatches } from "../../../../components/render/kubernetes/ownSettings";
import { Failure } from "../../../../config/common/failure";
import type { Tree } from "../../../../config/common/tree";
import { kubeadmApi, kubeadmValidityHours } from "../../../../config/constants/versions";
import { specWithOverrides } from "../../../../config/facts/ownSettings";
import { readKubernetes } from "../../../../config/schema/fragments/fragments";
import { containerd, kubernetes } from "../../../../config/schema/kubernetes";
import { network } from "../../../../config/schema/network";
import type { OwnSettings } from "../../../../config/schema/spec";
import { sectionsIn } from "../../../shared/hosts/sections";
import { ipv4SubnetIn, ipv6AddressIn, ipv6SubnetIn, isDualStack } from "../dualStack";
import type { FoundCluster, FoundHost } from "../foundCluster";
import { endpointIn, textAt } from "../record";
import type { Manifest } from "./running";
import { staticPodIn, type Component } from "./staticPod";

/** What a host's kubeadm has rendered. */
export interface Rendering {
  /** Without a leading v. */
  readonly kubeadmVersion: string;
  /** The manifest of one component. @throws Failure if kubeadm has not rendered it. */
  of(component: Component): Manifest;
}

/**
 * Returns the settings that all renderings share, such as the version, the endpoint and the networks.
 *
 * @param etcdEndpoints `undefined` for a stacked etcd.
 */
export function baseKubeadmCluster(
  { version, configuration, controlPlanes }: FoundCluster,
  etcdEndpoints: readonly string[] | undefined,
): KubeadmCluster {
  const configured = (path: string, otherwise: string): string =>
    textAt(configuration, path) || otherwise;
  const { host, port } = endpointIn(configuration);
  const defaults = network.parse({});
  return {
    api: kubeadmApi(version),
    clusterName: configured("clusterName", "kubernetes"),
    kubernetesVersion: version,
    endpoint: `${host}:${port}`,
    podSubnet: ipv4SubnetIn(configuration, "podSubnet") || defaults.podSubnet,
    serviceSubnet: ipv4SubnetIn(configuration, "serviceSubnet") || defaults.serviceSubnet,
    // A cluster without a pod subnet cannot be adopted. Its manifests are still rendered, with an example subnet, so that the user learns
    // of all other problems too.
    ...(isDualStack(configuration) && {
      ipv6: {
        podSubnet: ipv6SubnetIn(configuration, "podSubnet") || "fd00:10:244::/56",
        serviceSubnet: ipv6SubnetIn(configuration, "serviceSubnet"),
        addresses: new Map(controlPlanes.map((node) => [node.name, ipv6AddressIn(node)])),
      },
    }),
    dnsDomain: configured("networking.dnsDomain", defaults.dnsDomain),
    certificateNames: [],
    certificateValidityHours: kubeadmValidityHours,
    ...(etcdEndpoints && { etcdEndpoints: etcdEndpoints.toSorted() }),
    isMonitored: false,
    ignorePreflightErrors: [],
    // `Renderer.render` fills in the fragment `cluster`.
    fragments: { cluster: {}, kubelet: {}, kubeProxy: {} },
  };
}

/** Renders a node's manifests on its host, as `pulumi up` would. The host is asked only once for the same settings. */
export class Renderer {
  /** The host's output, by the parameters of the rendering. */
  private readonly answers = new Map<string, Promise<string>>();

  constructor(
    private readonly host: FoundHost,
    private readonly baseSettings: KubeadmCluster,
  ) {}

  /**
   * @param shared the stack file's section `kubernetes`, without the version.
   * @param own the settings in the host's entry.
   * @throws Failure
   */
  async render(shared: Tree, own: OwnSettings = {}): Promise<Rendering> {
    const { host, baseSettings } = this;
    const sharedSettings = kubernetes.parse({ ...shared, version: baseSettings.kubernetesVersion });
    // The setting `cluster` has additions to kubeadm's ClusterConfiguration. As in a run, the shared value and the node's own value are
    // each parsed, and the node's is then merged over the shared one.
    const parsedWithCluster = (cluster: Tree = {}): typeof sharedSettings =>
      readKubernetes({ ...sharedSettings, cluster }).settings;
    const spec = {
      kubernetes: parsedWithCluster(sharedSettings.cluster),
      // `specWithOverrides` requires this section, which has no effect on the manifests.
      containerd: containerd.parse({}),
    };
    const entry = {
      name: host.name,
      address: host.address,
      cluster: parsedWithCluster(own.cluster).cluster,
    };
    const { cluster } = specWithOverrides(spec, entry).kubernetes;
    const parameters = {
      KUBEADM_CONFIG: initConfiguration(
        {
          ...baseSettings,
          patchesDirectory: "patches",
          fragments: { ...baseSettings.fragments, cluster },
        },
        host,
      ),
      // Each line has the name of a patch's file, and the patch in JSON.
      PATCHES: Object.entries(podPatches(sharedSettings.patches, own.patches))
        .map(([file, patch]) => `${file} ${JSON.stringify(patch)}\n`)
        .join(""),
    };
    const key = JSON.stringify(parameters);
    // The step prints a named section for kubeadm's version, and one for each manifest.
    const answer = this.answers.get(key) ?? host.inspect("render-manifests", parameters);
    this.answers.set(key, answer);
    const sections = sectionsIn(await answer);
    return {
      kubeadmVersion: (sections.get("version") ?? "").trim().replace(/^v/, ""),
      of(component) {
        const text = sections.get(`${component}.yaml`) ?? "";
        const staticPod = staticPodIn(component, text);
        if (staticPod === undefined)
          throw new Failure(`${host.name}: kubeadm has rendered no manifest of ${component}`);
        return { ...staticPod, text };
      },
    };
  }
}
