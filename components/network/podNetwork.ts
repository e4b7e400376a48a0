// Describes each pod network (each value of `network.cni.plugin`) by the same fields. The preflight, the firewall and the smoke test read
// these fields, and need no special case for a plugin.
import { ciliumKernel, ciliumPorts } from "../../config/constants/cilium";
import { endpointOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { ciliumDaemonSet, ciliumManifest } from "./cilium";
import { flannelDaemonSet, flannelManifest } from "./flannel";

/** What the rest of kubeadm-ha knows of a stack's pod network. */
export interface PodNetwork {
  /**
   * Returns the network's manifest; `undefined` if the user installs the network later.
   *
   * @param userManifest the text of `network.cni.file`, or the objects of `network.cni.chart`.
   */
  readonly manifest: (userManifest: string | undefined) => string | undefined;
  /** Whether the smoke test starts pods, and tests the network between them. */
  readonly testsPodTraffic: boolean;
  /** Whether the smoke test also checks that a NetworkPolicy is enforced. */
  readonly enforcesPolicies: boolean;
  /** The images that a node pulls while it is prepared. */
  readonly images: readonly string[];
  /** TCP ports that must be free on a node. */
  readonly ports: readonly number[];
  /** What a node's kernel must have: a minimum version such as `5.10`, `btf` for BPF's type information, or a module's name. */
  readonly kernelNeeds: readonly string[];
  /** The TCP ports of a node that the other nodes must be able to reach. */
  readonly innerPorts: readonly number[];
  /** The UDP ports of the network's tunnels. */
  readonly overlayPorts: readonly number[];
  /** The network's own interfaces on a node, as nftables' patterns. The firewall admits what arrives through them. */
  readonly podInterfaces: readonly string[];
  /** How the packets of other nodes' pods arrive: through one of `podInterfaces`, on a network card, or in a way that we do not know. */
  readonly podsArriveBy: "tunnel" | "card" | "unknown";
  /** Whether a node's address must be on a network card, not on the loopback interface. The preflight checks that. */
  readonly needsNetworkCard: boolean;
  /** Whether `kubeadm-ha status` and the alerts expect kube-proxy even where they find none of its pods. */
  readonly needsKubeProxy: boolean;
  /** The names of the DaemonSets that status and the alerts expect on every node. */
  readonly daemonSets: readonly string[];
  /** What to check if pods on different nodes do not reach each other. */
  readonly help: string;
}

const vxlanPort = 8472;
const wireguardPort = 51871;

const flannelInterfaces = ["cni0", "flannel.1", "flannel-v6.1"];
/** The interfaces of Cilium on a node, as nftables' patterns. */
export const ciliumInterfaces: readonly string[] = ["lxc*", "cilium_*"];
const calicoInterfaces = ["cali*", "vxlan.calico", "vxlan-v6.calico", "tunl0"];

// These two texts say what each mode of the network needs between the hosts. They are the end of `help`.
const flannelNeeds =
  "vxlan by UDP 8472; host-gw in one layer-2 network that forwards pods' addresses; on VMware: ethtool -K INTERFACE tx-checksum-ip-generic off";

const ciliumNeeds =
  "tunnel by UDP 8472; native in one layer-2 network that forwards pods' addresses; wireguard by UDP 51871. `kubectl -n kube-system exec ds/cilium -- cilium-health status` shows what an agent reaches";

/** kubeadm-ha assumes next to nothing about a network that the user provides. */
const userProvided = {
  enforcesPolicies: false,
  images: [],
  ports: [],
  kernelNeeds: [],
  innerPorts: [],
  overlayPorts: [],
  // Calico and Cilium can give their pods addresses outside of `network.podSubnet`, so the firewall also knows them by their interfaces.
  podInterfaces: [...flannelInterfaces, ...ciliumInterfaces, ...calicoInterfaces],
  podsArriveBy: "unknown",
  needsNetworkCard: false,
  needsKubeProxy: false,
  daemonSets: [],
  help: `check that the hosts reach each other as your pod network needs it (flannel: ${flannelNeeds})`,
} as const;

/** Returns the pod network of a stack file. */
export function podNetworkOf(spec: Spec): PodNetwork {
  const { cni } = spec.network;
  switch (cni.plugin) {
    case "flannel":
      return {
        manifest: () =>
          flannelManifest(cni, {
            podSubnet: spec.network.podSubnet,
            ipv6PodSubnet: spec.network.ipv6?.podSubnet,
            endpoint: endpointOf(spec),
          }),
        testsPodTraffic: true,
        enforcesPolicies: false,
        images: [cni.image, cni.cniPluginImage],
        ports: [],
        kernelNeeds: [],
        innerPorts: [],
        overlayPorts: cni.backend === "vxlan" ? [vxlanPort] : [],
        podInterfaces: flannelInterfaces,
        podsArriveBy: cni.backend === "vxlan" ? "tunnel" : "card",
        needsNetworkCard: true,
        needsKubeProxy: true,
        daemonSets: [flannelDaemonSet.name],
        help: `check that the hosts reach each other as flannel needs it: ${flannelNeeds}`,
      };
    case "cilium":
      return {
        manifest: () => ciliumManifest(cni, spec),
        testsPodTraffic: true,
        enforcesPolicies: true,
        images: [cni.image, cni.operatorImage],
        ports: Object.values(ciliumPorts),
        kernelNeeds: [
          ciliumKernel,
          "btf",
          ...(cni.encryption === "wireguard" ? ["wireguard"] : []),
        ],
        innerPorts: [ciliumPorts.nodeHealth],
        overlayPorts: [
          ...(cni.routing === "tunnel" ? [vxlanPort] : []),
          ...(cni.encryption === "wireguard" ? [wireguardPort] : []),
        ],
        podInterfaces: ciliumInterfaces,
        podsArriveBy: cni.routing === "tunnel" ? "tunnel" : "card",
        needsNetworkCard: false,
        needsKubeProxy: !cni.replaceKubeProxy,
        daemonSets: [ciliumDaemonSet.name],
        help: `check that the hosts reach each other as Cilium needs it: ${ciliumNeeds}`,
      };
    case "manifest":
    case "chart":
      return { ...userProvided, manifest: (userManifest) => userManifest, testsPodTraffic: true };
    case "none":
      return { ...userProvided, manifest: () => undefined, testsPodTraffic: false };
  }
}
