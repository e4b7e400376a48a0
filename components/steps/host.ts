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

const preparation = {
  ...adoptee,
  HOST_NAME: harmless(required()),
  ROLE: harmless(required<Role>()),
  CLUSTER_ID: harmless(required()),
  /** The mirror as a line of apt's source list, which is then used alone; empty without a mirror. */
  APT_SOURCE: harmless(required()),
  /** The mirror's key. */
  APT_KEY: harmless(required()),
  /** From the distribution, separated by spaces. */
  PACKAGES: harmless(required()),
  /** Services that must not start at their packages' installation, separated by spaces; empty for none. */
  SERVICES: harmless(required()),
  /** Only given if the system may update and restart the cluster's services. */
  SERVICE_UPDATES: harmless(optional<"system">()),
  /** What is reached without the host's HTTP proxy, beside its own exceptions; separated by commas. It only matters with such a proxy. */
  PROXY_EXCEPTIONS: restarts("containerd", "the addresses that bypass it change", required()),
  /** Lines for /etc/hosts; may be empty. */
  HOSTS_ENTRIES: harmless(required()),
  /** Without it, the preparation removes the firewall that the host may have. */
  HAS_FIREWALL: harmless(optional<"yes">()),
};

const prepare = {
  isStartedOnHost: true,
  isLong: true,
  resources: ["prepare"],
  hasBaseline: true,
} as const;

/** What any host goes through, whatever its role: it is checked, prepared and, when it leaves the cluster, cleaned. */
export const hostSteps = defineSteps({
  /** Its program is `preflightProgram`. */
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
      /** The pod network's name, if it cannot send from the loopback interface. */
      NETWORK_CARD_FOR: required(),
      /** See `PodNetwork.kernelNeeds`; separated by spaces. */
      KERNEL_NEEDS: required(),
      /** `address port` of the API's endpoint; empty where nobody would answer. */
      REACH: required(),
      /**
       * Suspected conflicts with other hosts, `kind value host` a line: an identity that must differ from that host's, or `peer`
       * and an address that there must be a route to. In the preflight a virtual IP only, in the recheck what the comparison of
       * all preflights has found.
       */
      SUSPECTED: required(),
      /** Empty where the host is no load balancer with one. */
      VIRTUAL_IP: required(),
      /** The API's, `host:port`, on control planes; empty on other hosts. */
      ENDPOINT: required(),
      /** See `lowestContainerdFor`; only given to nodes, if Kubernetes has such a limit. */
      LOWEST_CONTAINERD: optional(),
      /** The paths of the user's static pods and their files, which a new control plane may have already; separated by spaces. */
      POD_FILES: optional(),
      IPV6_ADDRESS: optional(),
      ...adoptee,
      /** Given if steps move the cluster to that endpoint, so a control plane may still have another one. */
      ENDPOINT_MOVES: optional<"yes">(),
      ...rollbackFrom,
      /** Only given if the stack file has the section `firewall`. */
      FIREWALL: optional<"enabled" | "declined">(),
      /** The hosts whose firewalls must admit the address from which this host sends to them; separated by spaces. */
      FIREWALL_PEERS: optional(),
      /** The IPv4 networks that all firewalls admit, separated by spaces. */
      TRUSTED_NETWORKS: optional(),
      /** Only given to nodes, with the setting `localStorage`. */
      VOLUMES_DIRECTORY: optional(),
    },
    runsAgainFor: { PROGRAM_DIGEST: required() },
  },
  "check-registries": {
    program: "short",
    needs: ["lib", "proxy", "registry-client"],
    resources: ["registry-check"],
    parameters: {
      /**
       * A line for each server: its name, the root of its API, `alone` unless it is a mirror or has one, and its login and its CA in
       * Base64, or `-` for none.
       */
      SERVERS: required(),
      PROXY_EXCEPTIONS: required(),
    },
  },
  "configure-registries": {
    program: "short",
    needs:
      "lib commands lock baseline files flush etcd-service settings-digest adoptee prepare-base registry-files".split(
        " ",
      ),
    resources: ["registries"],
    hasBaseline: true,
    /** `FILES` has a line for each file: its path, its mode, and its text in Base64. */
    parameters: { ROLE: required<Role>(), CLUSTER_ID: required(), FILES: required(), ...adoptee },
  },
  "prepare-load-balancer": { ...prepare, roles: loadBalancers, parameters: preparation },
  "prepare-etcd": {
    ...prepare,
    roles: etcdHosts,
    parameters: {
      ...preparation,
      ETCD_VERSION: required(),
      /** Where `v<version>/etcd-v<version>-linux-<arch>.tar.gz` is. */
      ETCD_SOURCE: required(),
      /** SHA-256 of the archive of an architecture; empty where it is not known. */
      SHA256_AMD64: required(),
      SHA256_ARM64: required(),
    },
  },
  /** A member gets its new packages and settings with its update. */
  "prepare-node": {
    ...prepare,
    roles: nodes,
    parameters: {
      ...preparation,
      /** These two are as in `update-worker`. */
      KUBERNETES_VERSION: harmless(required()),
      CLUSTER_VERSION: harmless(optional()),
      /** The repository of a kubelet that is held at another minor version; not given with a mirror. */
      KUBELET_REPOSITORY: harmless(optional()),
      /** Only given to a worker that is held at another minor version. Default: kubeadm's. */
      SANDBOX_IMAGE: harmless(optional()),
      /** Kubernetes' apt repository, with a slash at its end; empty with a mirror. */
      KUBERNETES_REPOSITORY: harmless(required()),
      ...allHarmless(nodeServices),
      /** As in the preflight. */
      LOWEST_CONTAINERD: harmless(optional()),
      /** `hosts.toml` for all registries; empty without a mirror, and if `configure-registries` writes it. */
      REGISTRY_MIRROR: harmless(required()),
      /** Which of kubeadm's images this role runs, as alternatives of an extended regular expression. */
      KUBEADM_IMAGES: harmless(required()),
      /** kubeadm's ClusterConfiguration, as far as it names images. */
      KUBEADM_CONFIG: harmless(required()),
      /** Further images to pull ahead, one a line. */
      IMAGES: harmless(required()),
      /** The configuration for containerd 1, in version 2. */
      CONTAINERD_CONFIG: harmless(required()),
      /** The configuration for containerd 2, in version 3. */
      CONTAINERD_2_CONFIG: harmless(required()),
      /** The user's arguments of the kubelet, separated by spaces. */
      KUBELET_ARGUMENTS: harmless(required()),
      /** For how long the kubelet delays a shutdown. Only given if it has a grace period. */
      SHUTDOWN_SECONDS: harmless(optional()),
      /** Whether the node runs a member of a stacked etcd. */
      HAS_ETCD: harmless(required<"yes" | "no">()),
      EXISTING_ETCD: harmless(optional<"yes">()),
      /** Whether the node is a load balancer, too. */
      HAS_LOAD_BALANCER: harmless(required<"yes" | "no">()),
      /** Only given to control planes, if kubelets request serving certificates. */
      APPROVES_KUBELETS: harmless(optional<"yes">()),
      /** Only given with `ADOPT`. */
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
  teardown: {
    roles: everyHost,
    isStartedOnHost: true,
    parameters: { ROLE: required<Role>(), CLUSTER_ID: required(), LOGIN_USER: required() },
  },
  /** Its program is `claimProgram`. It is the only step that gets no `HOST_NAME`. */
  claim: { parameters: { CLUSTER_ID: required() } },
  "configure-firewall": {
    roles: everyHost,
    resources: ["firewall", "admit-hosts", "dismiss-hosts"],
    hasBaseline: true,
    parameters: {
      /** See `firewallRules`. */
      RULES: required(),
      /** The addresses to admit, separated by spaces. It is empty if all hosts are in trusted networks. */
      HOSTS: required(),
      /** Given at the end of a run, when the hosts that were admitted before have left the cluster. */
      DISMISS: optional<"yes">(),
    },
    runsAgainFor: { ADDRESS: optional(), CLUSTER_REPEATED: optional() },
  },
  "configure-monitoring": {
    roles: everyHost,
    resources: ["monitoring"],
    hasBaseline: true,
    parameters: {
      ADDRESS: required(),
      EXPORTER_PORT: required(),
      /** See `metricsRules`. */
      METRICS_RULES: required(),
      /** See `exporterUnit`. */
      EXPORTER_UNIT: required(),
    },
  },
  "remove-monitoring": { roles: everyHost, parameters: {} },
  "write-metrics": { roles: everyHost, isStartedOnHost: true, parameters: { ADDRESS: required() } },
});
