import type { CniSpec, Spec } from "../../config/schema/spec";
import { endpointOf } from "../../config/facts/topology";
import { flannelDaemonSet, flannelManifest } from "./flannel";

/** What the rest of kubeadm-ha knows of a stack's pod network. */
export interface PodNetwork {
  /**
   * Its manifest; `undefined` if the user installs the network later.
   *
   * @param own the text of `network.cni.file`.
   */
  readonly manifest: (own: string | undefined) => string | undefined;
  /** Whether the proofs start pods, and test the network between them. */
  readonly isVerified: boolean;
  /** What a node pulls while it is prepared. */
  readonly images: readonly string[];
  /** What other nodes must reach a node at, such as `8472/udp`. */
  readonly openPorts: readonly string[];
  /** Whether the preflight refuses a node whose address is on the loopback interface. */
  readonly needsNetworkCard: boolean;
  /** Whether status and the alerts expect kube-proxy even where they find none of its pods. */
  readonly needsKubeProxy: boolean;
  /** The names of the DaemonSets that status and the alerts expect on every node. */
  readonly daemonSets: readonly string[];
  /** What to check if pods on different nodes do not reach each other. */
  readonly help: string;
}

/**
 * What a pod network has in a cluster and on its nodes. These are looked for whatever the stack file says: the user's own manifest may
 * install the same network, and a node may have had it before.
 */
export interface Footprint {
  /** A text that only this network's manifests contain. */
  readonly mark: string;
  /** Its DaemonSet, and the label selector of that one's pods. */
  readonly daemonSet: {
    readonly namespace: string;
    readonly name: string;
    readonly selector: string;
  };
  /** How a user removes it from a cluster, in one line. */
  readonly removal: string;
  /** Its interfaces, which a reset of a node deletes. */
  readonly links: readonly string[];
  /** The folders in which it keeps a node's pod addresses, which a reset deletes. */
  readonly addressFolders: readonly string[];
  /** Its other folders. Only a teardown removes these, and all that follows. */
  readonly folders: readonly string[];
  readonly files: readonly string[];
  /** What the names of its iptables chains begin with. */
  readonly chainPrefixes: readonly string[];
  /** Its tables of nftables, each as `family name`. */
  readonly tables: readonly string[];
  /** Where it notes the network to which it adds routes: a file of `KEY=value` lines, and the key. */
  readonly routedNetwork?: { readonly file: string; readonly key: string };
}

type Plugin = CniSpec["plugin"];
type Settings = { readonly [Cni in CniSpec as Cni["plugin"]]: Cni };

/** All about one value of `network.cni.plugin`. */
interface PluginRecord<P extends Plugin> {
  readonly network: (cni: Settings[P], spec: Spec) => PodNetwork;
  /** Only the networks that kubeadm-ha renders itself have one. */
  readonly footprint?: Footprint;
}

const flannelNeeds =
  "vxlan by UDP 8472; host-gw in one layer-2 network that forwards pods' addresses; on VMware: ethtool -K INTERFACE tx-checksum-ip-generic off";

/** kubeadm-ha assumes nothing about a network that the user brings. */
const usersOwn = {
  images: [],
  openPorts: [],
  needsNetworkCard: false,
  needsKubeProxy: false,
  daemonSets: [],
  help: `check that the hosts reach each other as your pod network needs it (flannel: ${flannelNeeds})`,
} as const;

const plugins: { readonly [P in Plugin]: PluginRecord<P> } = {
  flannel: {
    network: (cni, spec) => ({
      manifest: () =>
        flannelManifest(cni, { podSubnet: spec.network.podSubnet, endpoint: endpointOf(spec) }),
      isVerified: true,
      images: [cni.image, cni.cniPluginImage],
      openPorts: cni.backend === "vxlan" ? ["8472/udp"] : [],
      needsNetworkCard: true,
      needsKubeProxy: true,
      daemonSets: [flannelDaemonSet.name],
      help: `check that the hosts reach each other as flannel needs it: ${flannelNeeds}`,
    }),
    footprint: {
      mark: "kube-flannel",
      daemonSet: { ...flannelDaemonSet, selector: "app=flannel" },
      removal:
        "`kubectl delete namespace kube-flannel`, delete /etc/cni/net.d/10-flannel.conflist on every node, reboot the nodes one after the other",
      links: ["cni0", "flannel.1"],
      addressFolders: ["/var/lib/cni/networks/cbr0", "/run/flannel"],
      folders: ["/var/lib/cni/flannel"],
      files: ["/opt/cni/bin/flannel"],
      chainPrefixes: ["FLANNEL-"],
      tables: ["ip flannel-ipv4", "ip6 flannel-ipv6"],
      routedNetwork: { file: "/run/flannel/subnet.env", key: "FLANNEL_NETWORK" },
    },
  },
  manifest: { network: () => ({ ...usersOwn, manifest: (own) => own, isVerified: true }) },
  none: { network: () => ({ ...usersOwn, manifest: () => undefined, isVerified: false }) },
};

/** The footprints of the networks that kubeadm-ha renders itself, each with its network's name. */
export const footprints: readonly (Footprint & { readonly name: string })[] = Object.entries(
  plugins,
).flatMap(([name, { footprint }]) => (footprint === undefined ? [] : [{ name, ...footprint }]));

/** The pod network of a stack file. */
export function podNetworkOf(spec: Spec): PodNetwork {
  const networkOf = <P extends Plugin>(plugin: P, cni: Settings[P]): PodNetwork =>
    plugins[plugin].network(cni, spec);
  return networkOf(spec.network.cni.plugin, spec.network.cni);
}
