// Defines the steps that Kubernetes nodes run.
import type { Role } from "../../config/facts/topology";
import type { EtcdTopology } from "../../config/schema/spec";
import {
  afterRestore,
  controlPlanes,
  droppedKeys,
  existingEtcd,
  keysStage,
  newTokens,
  nodes,
  nodeServices,
  nodeVersions,
  patches,
  rollbackFrom,
  servedPorts,
  workers,
} from "./common";
import {
  defineSteps,
  harmless,
  optional,
  readByPlan,
  required,
  restarts,
  type Service,
  type WithEffects,
} from "./definition";

/** The services that a node's update restarts. */
export type NodeService = Exclude<
  Service,
  "load-balancer" | "static-pod" | "kube-proxy" | "pod-network"
>;

/** The parameters that the updates of control plane nodes and workers share. `nodeUpdateParameters` builds the values. */
export const nodeUpdate = {
  /** The user's arguments of the kubelet, separated by spaces. */
  KUBELET_ARGUMENTS: readByPlan(required()),
  /** How long draining the node may take. */
  DRAIN_SECONDS: harmless(required()),
  ...nodeServices,
  PROFILE: readByPlan(optional<"hardened">()),
  ...servedPorts,
};

/** The steps with which nodes get their secrets, join, and follow later changes of the stack file. */
export const nodeSteps = defineSteps({
  /** Installs the cluster's keys and certificates on a control plane node, and the files that its components' settings name. */
  "certificates-control-plane": {
    roles: controlPlanes,
    resources: ["certificates"],
    hasBaseline: true,
    parameters: {
      CA_CERTIFICATE: required(),
      CA_KEY: required(),
      FRONT_PROXY_CA_CERTIFICATE: required(),
      FRONT_PROXY_CA_KEY: required(),
      ETCD_CA_CERTIFICATE: required(),
      /** Empty unless etcd is stacked: otherwise no control plane node may issue etcd's certificates. */
      ETCD_CA_KEY: required(),
      /** etcdctl uses this certificate. So does the API server, except with stacked etcd, where kubeadm issues one for it. */
      ETCD_CLIENT_CERTIFICATE: required(),
      ETCD_CLIENT_KEY: required(),
      SERVICE_ACCOUNT_KEY: required(),
      SERVICE_ACCOUNT_PUBLIC_KEY: required(),
      ADMIN_KUBECONFIG: required(),
      /** The CA for people's kubeconfigs. Only given while it differs from the CA that signs for the hosts. */
      NEXT_CA_CERTIFICATE: optional(),
      NEXT_CA_KEY: optional(),
      ...droppedKeys,
      /** The settings of etcd's backups, from `backupSettings`. Empty if etcd is not stacked, or if backups are disabled. */
      BACKUP_SETTINGS: required(),
      ...existingEtcd,
      /** The user's files for control plane nodes, including secret files: an object in JSON with the text of each. */
      FILES: required(),
    },
    /** `AFTER_MAINTENANCE`, here and below, changes when the node returns from `maintenance: true`. */
    runsAgainFor: { ...afterRestore, AFTER_MAINTENANCE: optional() },
  },
  /** Installs the cluster's CA certificate on a worker. */
  "certificates-worker": {
    roles: workers,
    resources: ["certificates"],
    hasBaseline: true,
    parameters: { CA_CERTIFICATE: required() },
  },
  /** Runs `kubeadm join`, unless the host is a member already. */
  join: {
    roles: nodes,
    // `return` is the join of a control plane node after a restore: see `ONLY_RETURN`.
    resources: ["join", "return"],
    isRepeatedWith: "its host",
    parameters: {
      ROLE: required<Role>(),
      ADDRESS: required(),
      CLUSTER_ID: required(),
      ENDPOINT: required(),
      /** The user whose ~/.kube/config is written; empty for none. */
      KUBECONFIG_USER: required(),
      KUBEADM_CONFIG: required(),
      ...patches,
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      /** Given in a restore: a control plane node that was a member returns to the restored cluster, and any other host is left alone. */
      ONLY_RETURN: optional<"yes">(),
      /** The next three parameters are only given to the workers of a cluster that is both restored and rolled back. */
      ...rollbackFrom,
      KUBELET_ARGUMENTS: optional(),
      CLIENT_ENVIRONMENT: optional(),
      /** A worker's join credential, which may be that of an earlier run, and have expired. */
      JOIN_KUBECONFIG: optional(),
    },
    runsAgainFor: { ...afterRestore, AFTER_MAINTENANCE: optional() },
  },
  /**
   * Gives a control plane node the stack file's version and settings. The same script backs five resources:
   * - `update` is the usual update.
   * - `own-settings` applies the node's own settings after its join.
   * - `verify-kubelets` makes the API server begin to verify the kubelets' certificates (`VERIFY_KUBELETS`).
   * - `kubelet-rollback` and `rollback-in-place` are the two forms of a rollback (`ROLLBACK`).
   */
  "update-control-plane": {
    roles: controlPlanes,
    isLong: true,
    resources: [
      "update",
      "own-settings",
      "verify-kubelets",
      "kubelet-rollback",
      "rollback-in-place",
    ],
    turns: ["update", "verify-kubelets", "kubelet-rollback"],
    hasBaseline: true,
    parameters: {
      ADDRESS: harmless(required()),
      CLUSTER_ID: harmless(required()),
      KUBERNETES_VERSION: readByPlan(required()),
      /** kubeadm's complete configuration for this host. */
      KUBEADM_CONFIG: readByPlan(required()),
      /** What the API server's certificate must name, separated by spaces. An API server reads a new certificate without a restart. */
      CERTIFICATE_NAMES: harmless(required()),
      /** kubeadm's certificates that expire before this time are renewed. */
      CERTIFICATES_UNTIL: readByPlan(required()),
      /** The user whose ~/.kube/config is written; empty for none. */
      KUBECONFIG_USER: harmless(required()),
      ETCD_TOPOLOGY: harmless(required<EtcdTopology>()),
      ...nodeUpdate,
      ...keysStage,
      /** The configuration for the static pods' manifests. Only given if own settings or patches make it differ from the shared one. */
      OWN_CONFIG: readByPlan(optional()),
      ...patches,
      /** The API's `host:port` for the kubelet and the controller manager, with `failover: fast`. `serverMoveActions` reports a change. */
      FAILOVER_SERVER: harmless(optional()),
      /**
       * Whether the API server begins to verify the kubelets' certificates `now`, or `later` in the run, when the kubelets have got them.
       * Only given if `KUBEADM_CONFIG` makes the kubelets request serving certificates.
       */
      VERIFY_KUBELETS: harmless(optional<"later" | "now">()),
      /** Only does what a rollback needs before the update: node by node (`in-turns`), or all at once in a restore (`in-place`). */
      ROLLBACK: harmless(optional<"in-turns" | "in-place">()),
    } satisfies WithEffects<NodeService>,
    runsAgainFor: {
      /** The user's files on the node, with fingerprints in place of secret files. */
      FILES: readByPlan(required()),
      CONTAINERD_CONFIG: readByPlan(required()),
      /** Changes when members of an external etcd are removed. */
      REMOVED: harmless(required()),
      /** The id of the last restore. */
      RESTORED: harmless(optional()),
      /** The digest of an existing etcd's CAs. */
      ETCD_CAS: restarts("kube-apiserver", "etcd's CAs", optional()),
      /** Only for `own-settings`: the Node's UID, which changes when the node joins anew. */
      JOINED_AS: harmless(required()),
      /** Only for `verify-kubelets`: the output of the node's update, which may have postponed the verification. */
      POSTPONED: harmless(required()),
    } satisfies WithEffects<NodeService>,
  },
  /** Brings a worker to the Kubernetes version and the settings of the stack file. */
  "update-worker": {
    roles: workers,
    isLong: true,
    resources: ["update"],
    turns: ["update"],
    hasBaseline: true,
    parameters: {
      ...nodeVersions,
      ...nodeUpdate,
      ...patches,
      ...keysStage,
      ...newTokens,
    } satisfies WithEffects<NodeService>,
    runsAgainFor: {
      KUBELET_CONFIG: readByPlan(required()),
      CONTAINERD_CONFIG: readByPlan(required()),
      /** kubeadm's configuration, as far as it names images. */
      IMAGES: readByPlan(required()),
    } satisfies WithEffects<NodeService>,
  },
});
