// Defines the steps that check, prepare and erase hosts.
import type { Role } from "../../config/facts/topology";
import {
  adoptee,
  etcdHosts,
  everyHost,
  loadBalancers,
  nodes,
  nodeServices,
  rollbackFrom,
} from "./common";
import {
  allHarmless,
  defineSteps,
  harmless,
  optional,
  required,
  restarts,
  type WithEffects,
} from "./definition";

/** The parameters that the three `prepare-…` steps share. */
const prepareParameters = {
  ...adoptee,
  HOST_NAME: harmless(required()),
  ROLE: harmless(required<Role>()),
  CLUSTER_ID: harmless(required()),
  /** The mirror as a line of apt's source list, which is then used alone; empty without a mirror. */
  APT_SOURCE: harmless(required()),
  /** The mirror's key. */
  APT_KEY: harmless(required()),
  /** The packages to install from the distribution, separated by spaces. */
  PACKAGES: harmless(required()),
  /** Services that must not start at their packages' installation, separated by spaces; empty for none. */
  SERVICES: harmless(required()),
  /** Only given if the system may update and restart the cluster's services. */
  SERVICE_UPDATES: harmless(optional<"system">()),
  /** The addresses that bypass the host's HTTP proxy, if it has one, in addition to the host's own exceptions; separated by commas. */
  PROXY_EXCEPTIONS: restarts("containerd", "the addresses that bypass it change", required()),
  /** Lines for /etc/hosts; may be empty. */
  HOSTS_ENTRIES: harmless(required()),
  /** If this is not given, the preparation removes the firewall that an earlier run may have set up. */
  HAS_FIREWALL: harmless(optional<"yes">()),
};

/** The fields that the three `prepare-…` steps share. */
const prepareFields = {
  isStartedOnHost: true,
  isLong: true,
  resources: ["prepare"],
  hasBaseline: true,
} as const;

/** The steps that a host goes through: it is checked, prepared and, when it leaves the cluster, erased. */
export const hostSteps = defineSteps({
  /** Checks a host before anything changes there. No script is installed yet, so `preflightProgram` builds the script that is sent. */
  preflight: {
    resources: ["preflight", "recheck"],
    parameters: {
      ADDRESS: required(),
      ROLE: required<Role>(),
      CLUSTER_ID: required(),
      /** TCP ports that must be free, separated by spaces. */
      PORTS: required(),
      MINIMUM_CPUS: required(),
      MINIMUM_MEMORY_MIB: required(),
      MINIMUM_DISK_MIB: required(),
      /** Whether the kubelet and kubeadm are set to start on a host with cgroup v1. */
      CGROUP_V1: required<"accepted" | "refused">(),
      /** The version of the host's kubelet. The parameters from here to `KERNEL_NEEDS` are empty where the host is not a node. */
      KUBERNETES_VERSION: required(),
      CONTAINERD_PACKAGE: required(),
      POD_SUBNET: required(),
      SERVICE_SUBNET: required(),
      IPV6_POD_SUBNET: optional(),
      IPV6_SERVICE_SUBNET: optional(),
      /** Where the kubelet reads the name servers for pods. */
      POD_RESOLV_CONF: required(),
      /** The pod network's name if it needs the node's address on a network card, and not on the loopback interface; otherwise empty. */
      NETWORK_CARD_FOR: required(),
      /** What the pod network needs of the kernel: a lowest version, `btf` for the kernel's type information, and modules, a word each. */
      KERNEL_NEEDS: required(),
      /** The API's endpoint as `address port`, which a node must reach. It is empty unless that address is a load balancer host's own. */
      REACH: required(),
      /**
       * Possible conflicts with other hosts, which this host is to confirm, one `KIND VALUE HOST` per line. They come from comparing the
       * results of all preflights, and go to a second preflight, `recheck`. `hostname node w1` says that w1 has the hostname `node`, too.
       * `peer 10.0.1.21 w1` asks for a route to w1's address. The first preflight gets at most a `peer` line for the virtual IP.
       */
      SUSPECTED: required(),
      /** Empty unless the host is a load balancer with a virtual IP. */
      VIRTUAL_IP: required(),
      /** The API's endpoint, `host:port`, on control plane nodes; empty on other hosts. */
      ENDPOINT: required(),
      /** The oldest containerd that the version of Kubernetes supports. Only given to nodes, and only if there is such a limit. */
      LOWEST_CONTAINERD: optional(),
      /** The paths of the user's static pods and their files, separated by spaces. A new control plane node may have them already. */
      POD_FILES: optional(),
      IPV6_ADDRESS: optional(),
      ...adoptee,
      /** Given if the cluster is moving to `ENDPOINT`, so a control plane node may still have another endpoint. */
      ENDPOINT_MOVES: optional<"yes">(),
      ...rollbackFrom,
      /** The hosts whose firewalls must admit the address from which this host sends to them; separated by spaces. */
      FIREWALL_PEERS: optional(),
      /** The IPv4 networks that all firewalls admit, separated by spaces. */
      TRUSTED_NETWORKS: optional(),
      /** Only given to nodes, with the setting `localStorage`. */
      VOLUMES_DIRECTORY: optional(),
    },
    /** `PROGRAM_DIGEST` changes with the host's scripts. Before they are uploaded again, the preflight checks that SFTP still works. */
    runsAgainFor: { PROGRAM_DIGEST: required() },
  },
  /** Tries the CAs and logins of the setting `registries` from a node. */
  "check-registries": {
    program: "short",
    resources: ["registry-check"],
    parameters: {
      /**
       * A line for each server, with five words:
       * - its name;
       * - the root of its API;
       * - `mirrors` if the server is a mirror or has one, and otherwise `alone`;
       * - its login and then its CA, each in Base64, or `-` for none.
       */
      SERVERS: required(),
      PROXY_EXCEPTIONS: required(),
    },
  },
  /** Writes the files of the setting `registries` on a node, before its preparation. */
  "configure-registries": {
    program: "short",
    resources: ["registries"],
    hasBaseline: true,
    /** `FILES` has a line for each file: its path, its mode, and its text in Base64. */
    parameters: { ROLE: required<Role>(), CLUSTER_ID: required(), FILES: required(), ...adoptee },
  },
  /** Installs the scripts and packages of a dedicated load balancer, whose services only start in `configure-load-balancer`. */
  "prepare-load-balancer": {
    ...prepareFields,
    roles: loadBalancers,
    parameters: prepareParameters,
  },
  /** Installs the programs and the user for a member of an external etcd, and leaves a running etcd as it is. */
  "prepare-etcd": {
    ...prepareFields,
    roles: etcdHosts,
    parameters: {
      ...prepareParameters,
      ETCD_VERSION: required(),
      /** Where `v<version>/etcd-v<version>-linux-<arch>.tar.gz` is. */
      ETCD_SOURCE: required(),
      /** SHA-256 of the archive of an architecture; empty where it is not known. */
      SHA256_AMD64: required(),
      SHA256_ARM64: required(),
    },
  },
  /** Installs a node's scripts, packages and images. A node that has already joined only switches to new ones in its step `update`. */
  "prepare-node": {
    ...prepareFields,
    roles: nodes,
    parameters: {
      ...prepareParameters,
      /** The version of the node's kubelet. */
      KUBERNETES_VERSION: harmless(required()),
      /** The cluster's version, for kubeadm and kubectl. Only given to a worker whose pool holds its kubelet at an older version. */
      CLUSTER_VERSION: harmless(optional()),
      /** The repository of a kubelet that is held at another minor version; not given with a mirror. */
      KUBELET_REPOSITORY: harmless(optional()),
      /** containerd's pause image. Only given to a worker that is held at another minor version. Default: kubeadm's. */
      SANDBOX_IMAGE: harmless(optional()),
      /** Kubernetes' apt repository, with a slash at its end; empty with a mirror. */
      KUBERNETES_REPOSITORY: harmless(required()),
      ...allHarmless(nodeServices),
      /** The oldest containerd that the version of Kubernetes supports. */
      LOWEST_CONTAINERD: harmless(optional()),
      /** `hosts.toml` for all registries; empty without a mirror, and if `configure-registries` writes it. */
      REGISTRY_MIRROR: harmless(required()),
      /** Which of kubeadm's images this role runs: their names, joined by `|` for a regular expression. */
      KUBEADM_IMAGES: harmless(required()),
      /** kubeadm's ClusterConfiguration, as far as it names images. */
      KUBEADM_CONFIG: harmless(required()),
      /** Further images to pull ahead, one a line. */
      IMAGES: harmless(required()),
      /** containerd's config.toml for containerd 1.x, in the file format 2. */
      CONTAINERD_CONFIG: harmless(required()),
      /** containerd's config.toml for containerd 2.x, in the file format 3. */
      CONTAINERD_2_CONFIG: harmless(required()),
      /** The user's arguments of the kubelet, separated by spaces. */
      KUBELET_ARGUMENTS: harmless(required()),
      /** For how long the kubelet delays a shutdown. Only given if it has a grace period. */
      SHUTDOWN_SECONDS: harmless(optional()),
      /** Whether the node runs a member of a stacked etcd. */
      HAS_ETCD: harmless(required<"yes" | "no">()),
      /** Only given with `etcd.topology: existing`. A control plane node then gets etcd's programs, too. */
      EXISTING_ETCD: harmless(optional<"yes">()),
      /** Whether the node is a load balancer, too. */
      HAS_LOAD_BALANCER: harmless(required<"yes" | "no">()),
      /** Only given to control plane nodes, if kubelets request serving certificates. */
      APPROVES_KUBELETS: harmless(optional<"yes">()),
      /** The node's address. Only given if the node is to be taken over. */
      ADDRESS: harmless(optional()),
      IPV6_ADDRESS: harmless(optional()),
      /** The user's packages and kernel modules, separated by spaces. */
      NODE_PACKAGES: harmless(optional()),
      NODE_MODULES: harmless(optional()),
      /** The user's sysctls, a line `name=value` each. */
      NODE_SYSCTLS: harmless(optional()),
      /** Only given with the setting `localStorage`. */
      VOLUMES_DIRECTORY: harmless(optional()),
    } satisfies WithEffects<"containerd">,
  },
  /** Erases a host that leaves the stack, unless the host still has its claim. */
  teardown: {
    roles: everyHost,
    isStartedOnHost: true,
    parameters: { ROLE: required<Role>(), CLUSTER_ID: required(), LOGIN_USER: required() },
  },
  /** Writes the file that keeps the teardown from erasing a host. `claimProgram` builds its script. Only this step gets no `HOST_NAME`. */
  claim: { parameters: { CLUSTER_ID: required() } },
  /** Prints the cluster's Nodes with their addresses, before the firewall first loads. It does not wait for `prepare` to install scripts. */
  "list-node-addresses": {
    program: "short",
    resources: ["firewall-check"],
    /** `API_SERVER` is this node's own API server, as `address:port`. */
    parameters: { API_SERVER: required() },
    /** `ATTEMPT` is a counter that makes each run ask again, until a host has the firewall. */
    runsAgainFor: { ATTEMPT: required() },
  },
  /** Loads the rules of the setting `firewall`, now and at each boot. */
  "configure-firewall": {
    roles: everyHost,
    resources: ["firewall", "admit-hosts", "dismiss-hosts"],
    hasBaseline: true,
    parameters: {
      /** The host's nftables table: see `firewallRules`. */
      RULES: required(),
      /** The addresses to admit, separated by spaces. It is empty if all hosts are in trusted networks. */
      HOSTS: required(),
      /** Given at the end of a run, to lock out the hosts that are no longer in `HOSTS`. Until then they stay admitted, to be drained. */
      DISMISS: optional<"yes">(),
    },
    /** `CLUSTER_REPEATED` changes after a failed run, which may have admitted a host that has since left the stack file. */
    runsAgainFor: { ADDRESS: optional(), CLUSTER_REPEATED: optional() },
  },
  /** Starts the exporter of the setting `monitoring`, and restricts who may reach the ports with metrics. */
  "configure-monitoring": {
    roles: everyHost,
    resources: ["monitoring"],
    hasBaseline: true,
    parameters: {
      ADDRESS: required(),
      EXPORTER_PORT: required(),
      /** The nftables rules that limit who may read metrics. */
      METRICS_RULES: required(),
      /** The systemd unit of the host's exporter. */
      EXPORTER_UNIT: required(),
    },
  },
  /** Undoes `configure-monitoring`. */
  "remove-monitoring": { roles: everyHost, parameters: {} },
  /** Writes the Prometheus metrics that no exporter has. systemd starts this step. */
  "write-metrics": { roles: everyHost, isStartedOnHost: true, parameters: { ADDRESS: required() } },
});
