/**
 * What a pod network leaves on a node. A teardown removes it, and the reset of a node (as with `kubeadm reset`) a part of it. Both look
 * for all known networks, whatever the stack file says: the user may have installed a network, or the host may have had one before.
 * Routes are not listed here, because they have no names. The script `network-routes.sh` removes them.
 *
 * A reset removes only `links`, `filterPrefixes`, `pins`, `runFolder` and `addressFolders`. A teardown removes all but `lastingPins`.
 */
export interface Footprint {
  /** The network's interfaces, as extended regular expressions for the whole name. */
  readonly links: readonly string[];
  /** How the names of its traffic control (tc) filters begin. These filters sit on the host's own interfaces. */
  readonly filterPrefixes?: readonly string[];
  /**
   * Patterns of its BPF pins, the files below /sys/fs/bpf that keep programs and maps alive. They are in the order of removal: first the
   * pins that attach programs, then the maps that the programs need.
   */
  readonly pins?: readonly string[];
  /** Its directory below /run, which exists from its start until the next boot. Other file systems may be mounted there. */
  readonly runFolder: string;
  /** Other directories in which it keeps a node's pod addresses. */
  readonly addressFolders?: readonly string[];
  /** Its remaining directories. */
  readonly folders?: readonly string[];
  /** Its single files, such as its CNI plugin. */
  readonly files: readonly string[];
  /** The prefixes of its iptables chains. */
  readonly chainPrefixes: readonly string[];
  /** How the comments of its iptables rules begin. They identify the rules that are neither in one of its chains nor jump to one. */
  readonly commentPrefixes?: readonly string[];
  /** The prefixes of its IP sets. */
  readonly setPrefixes?: readonly string[];
  /** Its nftables tables, each as `family name`. */
  readonly tables?: readonly string[];
  /** Patterns of BPF pins that stay until the next boot, because programs that cannot be detached need them. Preflight reports them. */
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
  // A plain `lxc.*` would also match lxcbr0, the bridge of LXC itself.
  links: ["cilium_(host|net|vxlan|geneve|wg0|ipip[46])", "lxc_health", "lxc[0-9a-f]{12}"],
  // Before Linux 6.6, Cilium attaches its BPF programs to interfaces with tc filters, and on later kernels with pins. Its XDP and socket
  // programs have pins on all kernels.
  filterPrefixes: ["cil_"],
  pins: ["/sys/fs/bpf/cilium", "/sys/fs/bpf/tc/globals/cilium_*"],
  runFolder: "/run/cilium",
  files: ["/opt/cni/bin/cilium-cni", "/etc/sysctl.d/99-zzz-override_cilium.conf"],
  chainPrefixes: ["CILIUM_", "OLD_CILIUM_"],
  setPrefixes: ["cilium_node_set_"],
};

/** kubeadm-ha does not install Calico, but it is the network that users install most often. */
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
  // Only Calico's eBPF data plane has these pins.
  lastingPins: ["/sys/fs/bpf/tc/globals/cali_*"],
};

/** The footprints of all pod networks that kubeadm-ha knows. */
export const footprints: readonly Footprint[] = [flannel, cilium, calico];
