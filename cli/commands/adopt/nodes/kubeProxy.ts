// Translates a running kube-proxy into `kubernetes.kubeProxy`, for `kubeadm-ha adopt`. The first `pulumi up` lets kubeadm write
// kube-proxy's ConfigMap and DaemonSet again, so hand edits that no setting expresses are reported as losses.
import { minor } from "semver";

import { isTree, listAt, valueAt, type Tree } from "../../../../config/common/tree";
import { kubeadmImages } from "../../../../config/facts/kubeadmImages";
import { apiServerPort } from "../../../../config/facts/ports";
import type { Description, Finding } from "../description";
import { loss, findingIfAny, obstacle, restart } from "../findings";
import { editKubeadmConfig } from "../fixes";
import type { FoundCluster } from "../foundCluster";
import { textAt } from "../record";
import { describeAbsent } from "./absentAddon";
import { editsOf } from "./kubeProxyPod";
import { isAmong, isAt, isZero, leavesOf, leafPathOf, treeOf, type Leaf } from "./leaves";
import { dropRefusedSettings } from "./refused";
import { yamlTree } from "./yamlTree";

/** The settings for which 0 or false is not the same as no value. */
const keysWithMeaningfulZero =
  /^(oomScoreAdj|.*\.masqueradeBit|iptables\.localhostNodePorts|conntrack\.(maxPerCore|min|tcp(Established|CloseWait)Timeout))$/;

/** Returns kube-proxy's settings, and its findings. */
export async function describeKubeProxy(cluster: FoundCluster): Promise<Description> {
  const daemonSet = await cluster.get("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy");
  if (daemonSet === undefined) return describeAbsent("proxy", cluster);
  if (valueAt(cluster.configuration, "proxy.disabled") === true) {
    const disabled = obstacle(
      "kube-proxy runs, although the ConfigMap kubeadm-config has proxy.disabled",
      `if it is kubeadm's, remove that key with ${editKubeadmConfig}; otherwise give your DaemonSet another name`,
    );
    return { settings: {}, findings: [disabled] };
  }
  const configMap = await cluster.get("/api/v1/namespaces/kube-system/configmaps/kube-proxy");
  const data = isTree(configMap?.["data"]) ? configMap["data"] : {};
  const proxyConfig = yamlTree(typeof data["config.conf"] === "string" ? data["config.conf"] : "");
  if (proxyConfig === undefined) {
    const notKubeadms = obstacle(
      "kube-proxy is not kubeadm's: the ConfigMap kube-proxy has no config.conf in YAML",
      "install kubeadm's (kubeadm init phase addon kube-proxy), or give your DaemonSet another name",
    );
    return { settings: {}, findings: [notKubeadms] };
  }
  const defaults = leavesOf(kubeadmDefaults(cluster));
  const custom = leavesOf(proxyConfig).filter((leaf) => !isUnset(leaf) && !isAmong(leaf, defaults));
  const {
    leaves,
    remarks,
    unknown: unknownKeys,
  } = dropRefusedSettings("kubernetes.kubeProxy", { leaves: custom, remarks: [] }, cluster.version);
  // kube-proxy's image is the fourth in the list, after the three control plane components.
  const image = kubeadmImages(cluster.version, cluster.configuration, { withEtcd: false })[3] ?? "";
  const losses = [
    ...remarks,
    ...configMapLosses(cluster, data, proxyConfig),
    ...findingIfAny(editsOf(daemonSet, image), (list) =>
      loss(
        `kubeadm replaces the DaemonSet kube-proxy, and these edits end: ${list}`,
        "move arguments to the ConfigMap kube-proxy; make other edits again after the takeover and after each upgrade",
      ),
    ),
  ];
  const podSubnet = textAt(cluster.configuration, "networking.podSubnet");
  const restartReason =
    podSubnet !== "" && isZero(proxyConfig["clusterCIDR"])
      ? `because it gets the clusterCIDR ${podSubnet}`
      : "if kubeadm writes its edited objects differently";
  const restartFinding = restart(`kube-proxy, ${restartReason}; its rules stay in the meantime`);
  const isEdited = losses.length > 0 || [configMap, daemonSet].some(hasOtherAuthor);
  return {
    settings: {
      kubernetes: {
        ...(leaves.length > 0 && { kubeProxy: treeOf(leaves) }),
        ...(unknownKeys.length > 0 && { allowUnknownKeys: unknownKeys }),
      },
    },
    findings: [...losses, ...(isEdited ? [restartFinding] : [])],
  };
}

/** What kubeadm writes into kube-proxy's configuration by itself, so that the stack file need not have it. */
function kubeadmDefaults({ version, configuration }: FoundCluster): Tree {
  return {
    apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
    kind: "KubeProxyConfiguration",
    bindAddress: "0.0.0.0",
    clientConnection: { kubeconfig: "/var/lib/kube-proxy/kubeconfig.conf" },
    clusterCIDR: textAt(configuration, "networking.podSubnet"),
    ...(minor(version) >= 37 && { mode: "iptables" }),
  };
}

function isUnset(leaf: Leaf): boolean {
  // kubespray writes one node's name into hostnameOverride. The argument in kubeadm's DaemonSet overrides it anyway.
  if (leaf.value === null || isAt(leaf, "hostnameOverride")) return true;
  // kubeadm writes all fields, with 0, false or "" for those that nobody has set. But a feature gate is only listed if somebody has set it.
  return (
    isZero(leaf.value) &&
    !keysWithMeaningfulZero.test(leafPathOf(leaf)) &&
    !isAt(leaf, "featureGates")
  );
}

/** Finds the edits of kube-proxy's ConfigMap that kubeadm will undo. `data` has all entries; `proxyConfig` is the parsed config.conf. */
function configMapLosses(
  { configuration }: FoundCluster,
  data: Tree,
  proxyConfig: Tree,
): Finding[] {
  const kubeconfig = yamlTree(String(data["kubeconfig.conf"]));
  const server = textAt(listAt(kubeconfig, "clusters")[0], "cluster.server");
  const endpoint = textAt(configuration, "controlPlaneEndpoint");
  const serverAddress = server.slice("https://".length);
  const usesEndpoint = [endpoint, `${endpoint}:${apiServerPort}`].includes(serverAddress);
  const podSubnet = textAt(configuration, "networking.podSubnet");
  const furtherEntries = Object.keys(data).filter(
    (key) => !["config.conf", "kubeconfig.conf"].includes(key),
  );
  const losses: Finding[] = [];
  if (server !== "" && endpoint !== "" && !usesEndpoint) {
    losses.push(
      loss(
        `kube-proxy asks the API at ${server}, and will ask the cluster's endpoint, ${endpoint}`,
        "see that all nodes reach the endpoint",
      ),
    );
  }
  if (podSubnet !== "" && isZero(proxyConfig["clusterCIDR"])) {
    losses.push(
      loss(
        `kube-proxy has no clusterCIDR, and kubeadm sets ${podSubnet}: what others send to a Service is then masqueraded`,
        "try that value in the ConfigMap kube-proxy first",
      ),
    );
  }
  if (furtherEntries.length > 0) {
    losses.push(
      loss(
        `kubeadm replaces the ConfigMap kube-proxy, and its entries ${furtherEntries.join(", ")} end`,
        "move them to another ConfigMap",
      ),
    );
  }
  return losses;
}

/** Whether anybody but kubeadm may have edited an object. If not, kubeadm writes the same object again, and nothing restarts. */
function hasOtherAuthor(object: Tree | undefined): boolean {
  // Writes to the status come from controllers, and are no edits. An object without `managedFields` has unknown authors.
  const authors = listAt(object, "metadata.managedFields").filter(
    (entry) => valueAt(entry, "subresource") !== "status",
  );
  return authors.length === 0 || authors.some((entry) => textAt(entry, "manager") !== "kubeadm");
}
