/**
 * What a pod network leaves on a node. It is looked for whatever the stack file says: the user may have installed the network, and a
 * host may have had it before. Routes have no names, so `network-routes.sh` knows those of each network.
 */
export interface Footprint {
  /** Its interfaces, as extended regular expressions for the whole name. A reset of a node removes these, and the next four. */
  readonly links: readonly string[];
  /** What the names of its tc filters on the host's own interfaces begin with. */
  readonly filterPrefixes?: readonly string[];
  /** Patterns of its BPF pins, in the order of removal: those that attach programs, then the maps that the programs need. */
  readonly pins?: readonly string[];
  /** Its folder below /run, which exists from its start until the next boot. Other file systems may be mounted in it. */
  readonly runFolder: string;
  /** Other folders in which it keeps a node's pod addresses. */
  readonly addressFolders?: readonly string[];
  /** Its other folders. Only a teardown removes these, and all that follows. */
  readonly folders?: readonly string[];
  readonly files: readonly string[];
  /** What the names of its iptables chains begin with. */
  readonly chainPrefixes: readonly string[];
  /** What the comments of its rules begin with, if it has rules in other chains that do not lead to its own. */
  readonly commentPrefixes?: readonly string[];
  /** What the names of its IP sets begin with. */
  readonly setPrefixes?: readonly string[];
  /** Its tables of nftables, each as `family name`. */
  readonly tables?: readonly string[];
  /** Patterns of BPF pins that stay until the next boot, because their programs cannot be detached, and need them. */
  readonly lastingPins?: readonly string[];
}

const flannel: Footprint = {
  links: ["cni0", "flannel(-v6)?\\.1"],
  runFolder: "/run/flannel",
  addressFolders: ["/var/lib/cni/networks/cbr0"],
  folders: ["/var/lib/cni/flannel"],
  files: ["/opt/cni/bin/flannel"],
  chainPrefixes: ["FLANNEL-"],
  tables: ["ip flannel-ipv4", "ip6 flannel-ipv6"],
};

const cilium: Footprint = {
  // LXC's own bridge is lxcbr0.
  links: ["cilium_(host|net|vxlan|geneve|wg0|ipip[46])", "lxc_health", "lxc[0-9a-f]{12}"],
  // Before Linux 6.6. Later kernels attach these programs by a pin, as all do with those of XDP and of the socket load balancer.
  filterPrefixes: ["cil_"],
  pins: ["/sys/fs/bpf/cilium", "/sys/fs/bpf/tc/globals/cilium_*"],
  runFolder: "/run/cilium",
  files: ["/opt/cni/bin/cilium-cni", "/etc/sysctl.d/99-zzz-override_cilium.conf"],
  chainPrefixes: ["CILIUM_", "OLD_CILIUM_"],
  setPrefixes: ["cilium_node_set_"],
};

/** kubeadm-ha does not render Calico, but it is the network that users bring most often. */
const calico: Footprint = {
  links: ["cali[0-9a-f]{11}", "vxlan(-v6)?\\.calico", "(wireguard|wg-v6|bpfin|bpfout)\\.cali"],
  pins: ["/sys/fs/bpf/calico"],
  runFolder: "/run/calico",
  addressFolders: ["/var/lib/cni/networks/k8s-pod-network"],
  folders: [
    "/var/lib/calico",
    "/var/log/calico",
    "/run/nodeagent",
    "/usr/libexec/kubernetes/kubelet-plugins/volume/exec/nodeagent~uds",
  ],
  files: ["/opt/cni/bin/calico", "/opt/cni/bin/calico-ipam", "/opt/cni/bin/install"],
  chainPrefixes: ["cali-"],
  commentPrefixes: ["cali:"],
  setPrefixes: ["cali40", "cali60"],
  tables: ["ip calico", "ip6 calico"],
  // Only its eBPF data plane has these.
  lastingPins: ["/sys/fs/bpf/tc/globals/cali_*"],
};

/** Of all pod networks that kubeadm-ha knows. */
export const footprints: readonly Footprint[] = [flannel, cilium, calico];
