// Defines the steps that concern the whole cluster. Most `…Lines` functions that the comments name are in components/text/records.ts.
import type { CniSpec, EtcdTopology } from "../../config/schema/spec";
import {
  credentialAccess,
  afterRestore,
  controlPlanes,
  existingEtcd,
  keysStage,
  removedMembers,
  rollbackFrom,
  turnRules,
  userCommands,
} from "./common";
import {
  defineSteps,
  harmless,
  optional,
  readByPlan,
  required,
  restarts,
  type WithEffects,
} from "./definition";

/** What the smoke test needs to know of a cluster: `components/scripts/smoke-test/cluster-smoke-test.sh`. */
const smokeTest = {
  /** The API's endpoint, as `host:port`. */
  ENDPOINT: required(),
  /** The address that kubeadm gives the DNS Service. If the cluster's DNS has another address, the smoke test finds it. */
  DNS_ADDRESS: required(),
  DNS_DOMAIN: required(),
  /** `none` starts no test pods, for a stack file without a pod network. `verify` tests the network, and `enforcing` also NetworkPolicy. */
  POD_NETWORK: required<"verify" | "enforcing" | "none">(),
  /** The advice that an error message gives if pods do not reach each other. */
  POD_NETWORK_HELP: required(),
  /** Given if pods and Services have IPv6, too. */
  DUAL_STACK: optional<"yes">(),
};

/** The steps for the cluster's members, lock, network, add-ons and smoke test. Each runs on one control plane node. */
export const clusterSteps = defineSteps({
  /** Runs in place of `kubeadm init` for an adopted cluster: checks its keys, takes a snapshot, and writes the cluster's record. */
  "take-over": {
    roles: controlPlanes,
    isLong: true,
    parameters: {
      ADDRESS: required(),
      CLUSTER_ID: required(),
      /** The settings that cannot change later, one `key=value` per line. */
      SETTINGS: required(),
      /** The setting `keys.credentials`. */
      CREDENTIALS: optional(),
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      // The step only gets the parameters of an existing etcd if backups are enabled.
      ...existingEtcd,
      /** Given if this run goes on with a restore, and the host belonged to this stack before Pulumi's state was lost. */
      RESTORE_FOLLOWS: optional<"yes">(),
    },
  },
  /** Checks the cluster against the stack file. Whenever this step has run, the steps that follow it run again. */
  "check-members": {
    roles: controlPlanes,
    resources: ["check-members", "check-workers", "check-pod-security"],
    isRepeatedWith: "the cluster",
    parameters: {
      CLUSTER_ID: required(),
      SETTINGS: required(),
      /** The wanted nodes, as `memberLines` writes them. */
      MEMBERS: required(),
      KUBERNETES_VERSION: required(),
      /** kubeadm's ClusterConfiguration, as far as it names images. */
      KUBEADM_CONFIG: required(),
      /** Names of checks that do not refuse an upgrade, separated by spaces. */
      IGNORED_CHECKS: required(),
      /** The namespaces to which Pod Security does not apply, separated by spaces; only if the profile sets its defaults. */
      EXEMPT_NAMESPACES: optional(),
      /** Given at the end of a restore: the step only warns of pods that could not be created again. */
      ONLY_POD_SECURITY: optional<"yes">(),
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      ...existingEtcd,
      ...credentialAccess,
      /** The release of etcd that the step `intermediate-etcd` installs on the way to an upgrade. Only given if that step follows. */
      INTERMEDIATE_ETCD: optional(),
      NETWORK_PLUGIN: required<CniSpec["plugin"]>(),
      /** The pod networks that must not run beside the wanted one: see `otherNetworks`. */
      OTHER_NETWORKS: required(),
      /** Cilium's version, `routing`, `replaceKubeProxy` and `encryption`, separated by spaces; empty with another pod network. */
      CILIUM_SETTINGS: required(),
      ...rollbackFrom,
      ...removedMembers,
    },
    runsAgainFor: {
      ...afterRestore,
      /** The target version of the last rollback. */
      ROLLED_BACK_TO: optional(),
      /** Missing before release 2.0. So the step runs in an older cluster, and deletes the bindings of the shared join credential. */
      REMOVES_JOINERS: required<"yes">(),
    },
  },
  /** Checks what a rollback would lose. It does not wait for `prepare` to install scripts. */
  "check-rollback": {
    program: "short",
    resources: ["rollback-check"],
    /** All lists are separated by spaces. */
    parameters: {
      /** The version to which the cluster goes back. */
      KUBERNETES_VERSION: required(),
      /** The addresses of the control plane nodes. */
      API_SERVERS: required(),
      /** The kinds of objects that the older version serves: see `servedKinds`. */
      SERVED_KINDS: required(),
      /** The names of the hosts that the run rolls back or removes. */
      OWN_NODES: required(),
      /** The setting `kubernetes.rollback.accept`. */
      ACCEPTED: optional(),
      /** Given by `kubeadm-ha plan --live`: the step prints its findings in JSON, and succeeds. */
      ONLY_LIST: optional<"yes">(),
    },
    /** `ATTEMPT` is a counter that makes each run with a rollback repeat the check. */
    runsAgainFor: { ATTEMPT: required() },
  },
  /** Gives the Nodes their labels and taints, and drains and removes the nodes that have left the stack file. */
  "reconcile-members": {
    roles: controlPlanes,
    program: "command",
    isLong: true,
    parameters: {
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      /** How long draining a node may take. */
      DRAIN_SECONDS: required(),
      /** How many removed workers are drained at a time. Default: 1. */
      WORKERS_AT_ONCE: optional(),
      /** The pools of workers, as `poolLines` writes them. */
      POOLS: optional(),
      /** The names of the nodes in maintenance, separated by spaces. */
      NODES_IN_MAINTENANCE: optional(),
      /** The names of the nodes that were given up with `gone: true`, separated by spaces. */
      LOST_HOSTS: optional(),
      ...turnRules,
      ...userCommands,
      /** Each Node's labels and taints, as `nodeMetadataLines` writes them. */
      NODES: required(),
      /** Which control plane nodes run the users' pods, as `schedulingLines` writes it. */
      CONTROL_PLANES: required(),
      /** Given by `kubeadm-ha repair`, with a single node: the step removes no node. */
      ONLY_METADATA: optional<"yes">(),
      ...removedMembers,
    },
    /** `CHECKED` is the output of `check-members`, so this step runs again whenever that step has run. */
    runsAgainFor: { CHECKED: required(), ...afterRestore },
  },
  /** Takes or gives up the lock that allows only one disruptive operation at a time. */
  "lock-cluster": {
    program: "lock",
    parameters: {
      /**
       * `take` takes or renews the lock, and `end` releases it. `leave` releases it for an operation that is unfinished, and `look` prints
       * what such an operation has left. `members` prints the recorded members.
       */
      ACTION: required<"take" | "end" | "leave" | "look" | "members">(),
      /** Who holds the lock for which command: see `newHolder`. */
      HOLDER: required(),
      LEASE_SECONDS: required(),
    },
  },
  /** Installs kube-proxy, CoreDNS and the pod network. */
  addons: {
    roles: controlPlanes,
    isRepeatedWith: "the cluster",
    parameters: {
      /** The pod network's manifest; empty if the user installs the network. */
      CNI_MANIFEST: restarts("pod-network", "its manifest", required()),
      /** Only given if the pod network is a chart: its `Addon` (config/sources/addons.ts) in JSON, without the `manifest`. */
      CNI_CHART: readByPlan(optional()),
      /** kubeadm's complete configuration. */
      KUBEADM_CONFIG: readByPlan(required()),
      /** The part of kubeadm's configuration that is for kube-proxy. */
      KUBE_PROXY_CONFIG: readByPlan(required()),
      /** The manifest that lets kubelets list PodDisruptionBudgets, so that a node can say which budget blocks its drain. */
      DRAIN_RBAC: harmless(required()),
      DNS_ADDRESS: harmless(required()),
      DNS_DOMAIN: harmless(required()),
      POD_NETWORK_HELP: harmless(required()),
      DUAL_STACK: harmless(optional<"yes">()),
      /** Environment variables for the API's clients, as `clientEnvironmentLines` writes them. Only given with `failover: fast`. */
      CLIENT_ENVIRONMENT: readByPlan(optional()),
      /** Given if each node gets a DNS server of its own. */
      NODE_DNS: readByPlan(optional<"yes">()),
    } satisfies WithEffects<"pod-network">,
    runsAgainFor: afterRestore,
  },
  /** Starts Traefik on the nodes that it moves to, before the load balancers send connections there. */
  "extend-ingress": {
    roles: controlPlanes,
    parameters: {
      /** The names of Traefik's future nodes, separated by spaces. */
      NODES: required(),
    },
    /** `ATTEMPT` is a counter that makes the step run in each run that begins a move. */
    runsAgainFor: { ATTEMPT: required() },
  },
  /** Installs metrics-server and the user's add-ons. */
  "apply-manifests": {
    roles: controlPlanes,
    isLong: true,
    isRepeatedWith: "the add-ons",
    parameters: {
      /** The manifest of metrics-server; empty if the stack file does not want it. */
      METRICS_SERVER: readByPlan(required()),
      /** A list of `AddonSummary` in JSON. */
      ADDONS: readByPlan(required()),
      /** The setting `addonsMayDelete`, one entry per line. */
      MAY_DELETE: readByPlan(required()),
      /** `IngressRules` in JSON. Only given with the setting `ingress`, whose add-on changes with it. */
      INGRESS_RULES: harmless(optional()),
    } satisfies WithEffects,
    runsAgainFor: { ...afterRestore, KUBERNETES_VERSION: harmless(required()) },
  },
  /** Compares the cluster's objects with their manifests. Its output may contain secrets. */
  "compare-objects": {
    program: "command",
    parameters: {
      /** A list in JSON that may contain secrets. Each entry has a `manager`, a `manifest` or an `addon`, and perhaps a `namespace`. */
      APPLIED_MANIFESTS: required(),
    },
  },
  /** Ends a run: checks that the Nodes, API servers and etcd members are those of the stack file, and runs the smoke test. */
  verify: {
    roles: controlPlanes,
    parameters: {
      KUBERNETES_VERSION: required(),
      ...smokeTest,
      /** The nodes, as `joinedNodeLines` writes them. */
      NODES: required(),
      /** The workers that are held at another version, as `nodeVersionLines` writes them. */
      HELD_KUBELETS: optional(),
      /** What `reconcile-etcd-members` printed; empty unless etcd is external. */
      ETCD_MEMBERS: required(),
      EXISTING_ETCD: optional<"yes">(),
    },
    /** `CHECKED` is the output of `check-members`. `CONFIGURATION` is a digest of the settings that could break the cluster. */
    runsAgainFor: { CHECKED: required(), ...afterRestore, ...keysStage, CONFIGURATION: required() },
  },
  /** Runs the smoke test alone. `NODE_NAMES` has a line for each node that is not in maintenance. */
  probe: { roles: controlPlanes, parameters: { ...smokeTest, NODE_NAMES: required() } },
});
