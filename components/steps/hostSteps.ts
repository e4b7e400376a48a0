import type { Role } from "../../config/facts/topology";

/** The versions of Kubernetes on a node. */
export interface VersionParameters {
  /** The version of the node's kubelet. */
  KUBERNETES_VERSION: string;
  /** The version of the control planes, which the node's kubeadm and kubectl have too. Only given to a worker that is held back. */
  CLUSTER_VERSION?: string;
}

/** What any host goes through, whatever its role: it is checked, prepared and, when it leaves the cluster, cleaned. */
export interface HostSteps {
  preflight: AdoptParameter & {
    HOST_NAME: string;
    ADDRESS: string;
    ROLE: Role;
    CLUSTER_ID: string;
    /** TCP ports that must be free, separated by spaces. */
    PORTS: string;
    /** What other hosts must reach this one at, such as `6443/tcp`, separated by spaces. */
    OPEN_PORTS: string;
    MINIMUM_CPUS: string;
    MINIMUM_MEMORY_MIB: string;
    MINIMUM_DISK_MIB: string;
    /** Whether the kubelet and kubeadm are set to start on a host with cgroup v1. */
    CGROUP_V1: "accepted" | "refused";
    /** The version of the host's kubelet. This and the next six are empty where the host is not a node. */
    KUBERNETES_VERSION: string;
    CONTAINERD_PACKAGE: string;
    POD_SUBNET: string;
    SERVICE_SUBNET: string;
    /** Where the kubelet reads the name servers for pods. */
    POD_RESOLV_CONF: string;
    /** The pod network's name, if it cannot send from the loopback interface. */
    NETWORK_CARD_FOR: string;
    /** See `PodNetwork.kernelNeeds`; separated by spaces. */
    KERNEL_NEEDS: string;
    /** `address port` of the API's endpoint; empty where nobody would answer. */
    REACH: string;
    /**
     * Suspected conflicts with other hosts, `kind value host` a line: an identity that must differ from that host's, or `peer`
     * and an address that there must be a route to. In the preflight a virtual IP only, in the recheck what the comparison of
     * all preflights has found.
     */
    SUSPECTED: string;
    /** Empty where the host is no load balancer with one. */
    VIRTUAL_IP: string;
    /** The API's, `host:port`, on control planes; empty on other hosts. */
    ENDPOINT: string;
    /** Given if steps move the cluster to that endpoint, so a control plane may still have another one. */
    ENDPOINT_MOVES?: "yes";
    /** See `lowestContainerdFor`; only given to nodes, if Kubernetes has such a limit. */
    LOWEST_CONTAINERD?: string;
    /** The paths of the user's static pods and their files, which a new control plane may have already; separated by spaces. */
    POD_FILES?: string;
    /** These three are only given to the nodes of a cluster with dual stack. */
    IPV6_ADDRESS?: string;
    IPV6_POD_SUBNET?: string;
    IPV6_SERVICE_SUBNET?: string;
  };
  "check-registries": {
    HOST_NAME: string;
    /**
     * A line for each server: its name, the root of its API, `alone` unless it is a mirror or has one, and its login and its CA in
     * Base64, or `-` for none.
     */
    SERVERS: string;
    PROXY_EXCEPTIONS: string;
  };
  "configure-registries": AdoptParameter & {
    HOST_NAME: string;
    ROLE: Role;
    CLUSTER_ID: string;
    /** A line for each file: its path, its mode, and its text in Base64. */
    FILES: string;
  };
  "prepare-load-balancer": PrepareBaseParameters;
  "prepare-etcd": PrepareBaseParameters & {
    ETCD_VERSION: string;
    /** Where `v<version>/etcd-v<version>-linux-<arch>.tar.gz` is. */
    ETCD_SOURCE: string;
    /** SHA-256 of the archive of an architecture; empty where it is not known. */
    SHA256_AMD64: string;
    SHA256_ARM64: string;
  };
  "prepare-node": PrepareBaseParameters &
    VersionParameters & {
      /** Kubernetes' apt repository, with a slash at its end; empty with a mirror. */
      KUBERNETES_REPOSITORY: string;
      /** The repository of a kubelet that is held at another minor version; not given with a mirror. */
      KUBELET_REPOSITORY?: string;
      /** Only given to a worker that is held at another minor version. Default: kubeadm's. */
      SANDBOX_IMAGE?: string;
      /** For how long the kubelet delays a shutdown. Only given if it has a grace period. */
      SHUTDOWN_SECONDS?: string;
      CONTAINERD_PACKAGE: string;
      /** The configuration for containerd 1, in version 2. */
      CONTAINERD_CONFIG: string;
      /** The configuration for containerd 2, in version 3. */
      CONTAINERD_2_CONFIG: string;
      /** How many files a process in a pod may open. */
      OPEN_FILES: string;
      /** As in the preflight. */
      LOWEST_CONTAINERD?: string;
      /** `hosts.toml` for all registries; empty without a mirror, and if `configure-registries` writes it. */
      REGISTRY_MIRROR: string;
      /** Further images to pull ahead, one a line. */
      IMAGES: string;
      /** Which of kubeadm's images this role runs, as alternatives of an extended regular expression. */
      KUBEADM_IMAGES: string;
      /** kubeadm's ClusterConfiguration, as far as it names images. */
      KUBEADM_CONFIG: string;
      /** The user's arguments of the kubelet, separated by spaces. */
      KUBELET_ARGUMENTS: string;
      /** Whether the node runs a member of a stacked etcd. */
      HAS_ETCD: "yes" | "no";
      /** Only given with an existing etcd. */
      EXISTING_ETCD?: "yes";
      /** Whether the node is a load balancer, too. */
      HAS_LOAD_BALANCER: "yes" | "no";
      /** Only given to control planes, if kubelets request serving certificates. */
      APPROVES_KUBELETS?: "yes";
      /** Only given with `ADOPT`. */
      ADDRESS?: string;
      /** Only given with dual stack. */
      IPV6_ADDRESS?: string;
    };
  teardown: { HOST_NAME: string; ROLE: Role; CLUSTER_ID: string; LOGIN_USER: string };
  claim: { CLUSTER_ID: string };
  "configure-monitoring": {
    HOST_NAME: string;
    ADDRESS: string;
    EXPORTER_PORT: string;
    /** See `metricsRules`. */
    METRICS_RULES: string;
    /** See `exporterUnit`. */
    EXPORTER_UNIT: string;
  };
  "remove-monitoring": { HOST_NAME: string };
  "write-metrics": { HOST_NAME: string; ADDRESS: string };
}

/** What the steps get that must recognize a host which the stack takes over. */
export interface AdoptParameter {
  /** The host's digest in `adopt.hosts`; only given if it has one. */
  ADOPT?: string;
}

interface PrepareBaseParameters extends AdoptParameter {
  HOST_NAME: string;
  ROLE: Role;
  CLUSTER_ID: string;
  /** From the distribution, separated by spaces. */
  PACKAGES: string;
  /** Services that must not start at their packages' installation, separated by spaces; empty for none. */
  SERVICES: string;
  /** Only given if the system may update and restart the cluster's services. */
  SERVICE_UPDATES?: "system";
  /** The mirror as a line of apt's source list, which is then used alone; empty without a mirror. */
  APT_SOURCE: string;
  /** The mirror's key. */
  APT_KEY: string;
  /** What is reached without the host's HTTP proxy, beside its own exceptions; separated by commas. */
  PROXY_EXCEPTIONS: string;
  /** Lines for /etc/hosts; may be empty. */
  HOSTS_ENTRIES: string;
}
