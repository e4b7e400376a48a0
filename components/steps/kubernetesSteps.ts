import type { CniSpec, EtcdTopology } from "../../config/schema/spec";
import type { Role } from "../../config/facts/topology";
import type { VersionParameters } from "./hostSteps";
import type {
  AccessParameters,
  DroppedKeysParameters,
  KeysParameters,
  TokenParameters,
} from "./keySteps";
import type { RulesParameter } from "./turnSteps";

/** Only given with an existing etcd. */
export interface ExistingEtcdParameters {
  /** Its client URLs, separated by spaces. */
  ETCD_ENDPOINTS?: string;
  /** What the API servers' keys begin with. */
  ETCD_PREFIX?: string;
}

/** Kubernetes: its certificates, its nodes, and what runs in the cluster. */
export interface KubernetesSteps {
  "certificates-control-plane": DroppedKeysParameters &
    ExistingEtcdParameters & {
      HOST_NAME: string;
      CA_CERTIFICATE: string;
      CA_KEY: string;
      FRONT_PROXY_CA_CERTIFICATE: string;
      FRONT_PROXY_CA_KEY: string;
      ETCD_CA_CERTIFICATE: string;
      /** Only with stacked etcd: otherwise no control plane may issue its certificates. */
      ETCD_CA_KEY: string;
      /** For etcdctl; with external or existing etcd also for the API server, whose certificate kubeadm issues with stacked etcd. */
      ETCD_CLIENT_CERTIFICATE: string;
      ETCD_CLIENT_KEY: string;
      SERVICE_ACCOUNT_KEY: string;
      SERVICE_ACCOUNT_PUBLIC_KEY: string;
      ADMIN_KUBECONFIG: string;
      /** With the join credential. */
      JOIN_KUBECONFIG: string;
      /** See `backupSettings`; empty unless etcd is stacked, and if backups are disabled. */
      BACKUP_SETTINGS: string;
      /** The control planes' files, secret ones too: an object in JSON with the text of each. */
      FILES: string;
      /** The CA for people's kubeconfigs. Only given while it differs from the one that signs for the hosts. */
      NEXT_CA_CERTIFICATE?: string;
      NEXT_CA_KEY?: string;
    };
  "certificates-worker": {
    HOST_NAME: string;
    CA_CERTIFICATE: string;
    /** With the join credential. */
    JOIN_KUBECONFIG: string;
  };
  /** This step gets the parameters of an existing etcd only if backups are enabled. */
  "take-over": ExistingEtcdParameters & {
    HOST_NAME: string;
    ADDRESS: string;
    CLUSTER_ID: string;
    /** As for `init`. */
    SETTINGS: string;
    JOIN_RBAC: string;
    ETCD_TOPOLOGY: EtcdTopology;
    /** Only given for a host that was ours before the state was lost. */
    RESTORE_FOLLOWS?: "yes";
    /** The setting `keys.credentials`. */
    CREDENTIALS?: string;
  };
  init: ExistingEtcdParameters & {
    HOST_NAME: string;
    ADDRESS: string;
    CLUSTER_ID: string;
    ENDPOINT: string;
    /** What cannot change after the initialization, `key=value` a line. */
    SETTINGS: string;
    KUBEADM_CONFIG: string;
    JOIN_RBAC: string;
    /** Whether this stack sets up the load balancer. */
    BALANCER: "built" | "existing";
    /** Not empty if it is given again (`pulumi up --replace`): then the cluster must answer. */
    EXISTS: string;
    ETCD_TOPOLOGY: EtcdTopology;
    /** See `patchesParameter`. */
    PATCHES?: string;
  };
  addons: {
    HOST_NAME: string;
    /** Empty if the user installs a pod network. */
    CNI_MANIFEST: string;
    /** Only if that is a chart: its `Addon` of config/sources/addons.ts in JSON, without the `manifest`. */
    CNI_CHART?: string;
    /** kubeadm's complete configuration. */
    KUBEADM_CONFIG: string;
    /** The part of it that is for kube-proxy. */
    KUBE_PROXY_CONFIG: string;
    DRAIN_RBAC: string;
    DNS_ADDRESS: string;
    DNS_DOMAIN: string;
    POD_NETWORK_HELP: string;
    DUAL_STACK?: "yes";
  };
  "apply-manifests": {
    HOST_NAME: string;
    /** Its manifest; empty if the stack file does not want it. */
    METRICS_SERVER: string;
    /** A list in JSON, of `AddonSummary` in components/addons/summaries.ts. */
    ADDONS: string;
    /** The setting `addonsMayDelete`, an entry a line. */
    MAY_DELETE: string;
  };
  "check-members": AccessParameters &
    ExistingEtcdParameters & {
      HOST_NAME: string;
      CLUSTER_ID: string;
      SETTINGS: string;
      /** The wanted nodes, by `memberLines`. */
      MEMBERS: string;
      KUBERNETES_VERSION: string;
      /** kubeadm's ClusterConfiguration, as far as it names images. */
      KUBEADM_CONFIG: string;
      /** Names of checks that do not refuse an upgrade, separated by spaces. */
      IGNORED_CHECKS: string;
      /** This and the next two: see `networkCheckParameters`. */
      NETWORK_PLUGIN: CniSpec["plugin"];
      OTHER_NETWORKS: string;
      CILIUM_SETTINGS: string;
      /** The namespaces to which Pod Security does not apply, separated by spaces; only if the profile sets its defaults. */
      EXEMPT_NAMESPACES?: string;
      /** Given at the end of a restore: the step only warns of pods that could not be created again. */
      ONLY_POD_SECURITY?: "yes";
      ETCD_TOPOLOGY: EtcdTopology;
      /** Given if `intermediate-etcd` follows with this release. */
      INTERMEDIATE_ETCD?: string;
    };
  "intermediate-etcd": {
    HOST_NAME: string;
    ADDRESS: string;
    ETCD_TOPOLOGY: "stacked";
    /** The release, and its image. */
    INTERMEDIATE_ETCD: string;
    IMAGE: string;
    /** These two are as in `prepare-node`. */
    REGISTRY_MIRROR: string;
    PROXY_EXCEPTIONS: string;
  };
  join: {
    HOST_NAME: string;
    ROLE: Role;
    ADDRESS: string;
    CLUSTER_ID: string;
    ENDPOINT: string;
    /** Whose ~/.kube/config is written; empty for nobody's. */
    KUBECONFIG_USER: string;
    KUBEADM_CONFIG: string;
    ETCD_TOPOLOGY: EtcdTopology;
    /** See `patchesParameter`. */
    PATCHES?: string;
    /** Given in a restore: a control plane that was a member returns to the restored cluster, and any other host is left alone. */
    ONLY_RETURN?: "yes";
  };
  "update-control-plane": KeysParameters & {
    HOST_NAME: string;
    ADDRESS: string;
    CLUSTER_ID: string;
    KUBERNETES_VERSION: string;
    /** kubeadm's complete configuration for this host. */
    KUBEADM_CONFIG: string;
    /** Names and addresses that the API server's certificate must have, separated by spaces. */
    CERTIFICATE_NAMES: string;
    /** kubeadm's certificates that expire before this time are renewed. */
    CERTIFICATES_UNTIL: string;
    /** Whose ~/.kube/config is written; empty for nobody's. */
    KUBECONFIG_USER: string;
    ETCD_TOPOLOGY: EtcdTopology;
    /** The user's arguments of the kubelet, separated by spaces. */
    KUBELET_ARGUMENTS: string;
    /** How long draining the node may take. */
    DRAIN_SECONDS: string;
    CONTAINERD_PACKAGE: string;
    /** How many files a process in a pod may open. */
    OPEN_FILES: string;
    /** When an API server that does not verify kubelets begins with it. Only given if they request serving certificates. */
    VERIFY_KUBELETS?: "later" | "now";
    PROFILE?: "hardened";
    /** See `patchesParameter`. */
    PATCHES?: string;
    /** The configuration for the manifests, if it is not the shared one: with own settings or patches. */
    OWN_CONFIG?: string;
  };
  "update-static-pods": {
    HOST_NAME: string;
    CLUSTER_ID: string;
    ENDPOINT: string;
    /** By `podLines`; empty for none. */
    PODS: string;
  };
  leave: { HOST_NAME: string; ENDPOINT: string };
  encrypt: { HOST_NAME: string; ADDRESS: string; ETCD_TOPOLOGY: EtcdTopology };
  "encrypt-secrets": { HOST_NAME: string };
  "update-worker": KeysParameters &
    TokenParameters &
    VersionParameters & {
      HOST_NAME: string;
      /** The user's arguments of the kubelet, separated by spaces. */
      KUBELET_ARGUMENTS: string;
      DRAIN_SECONDS: string;
      CONTAINERD_PACKAGE: string;
      OPEN_FILES: string;
      PROFILE?: "hardened";
      /** See `patchesParameter`. */
      PATCHES?: string;
    };
  "renew-certificates": { HOST_NAME: string };
  "approve-kubelets": { HOST_NAME: string };
  "reconcile-members": RulesParameter & {
    HOST_NAME: string;
    ETCD_TOPOLOGY: EtcdTopology;
    /** By `nodeMetadataLines`. */
    NODES: string;
    /** By `schedulingLines`. */
    CONTROL_PLANES: string;
    /** How long draining a node may take. */
    DRAIN_SECONDS: string;
    /** How many removed workers are drained at a time. Default: 1. */
    WORKERS_AT_ONCE?: string;
    /** By `poolLines`. */
    POOLS?: string;
    /** The names of the nodes in maintenance, separated by spaces. */
    NODES_IN_MAINTENANCE?: string;
    /** The names of the nodes that were given up with `gone: true`, separated by spaces. */
    LOST_HOSTS?: string;
    /** As in `begin-turn`. */
    BEFORE_NODE?: string;
    /** As in `end-turn`. */
    AFTER_NODE?: string;
  };
  verify: {
    HOST_NAME: string;
    KUBERNETES_VERSION: string;
    ENDPOINT: string;
    DNS_ADDRESS: string;
    DNS_DOMAIN: string;
    POD_NETWORK: "verify" | "enforcing" | "none";
    POD_NETWORK_HELP: string;
    DUAL_STACK?: "yes";
    /** By `joinedNodeLines`. */
    NODES: string;
    /** The workers that are held at another version, by `nodeVersionLines`. */
    HELD_KUBELETS?: string;
    /** What `reconcile-etcd-members` printed; empty unless etcd is external. */
    ETCD_MEMBERS: string;
    EXISTING_ETCD?: "yes";
  };
}
