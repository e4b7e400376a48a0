// Defines the steps that only control plane nodes run.
import type { ReplacementPhase } from "../../config/constants/keys";
import type { EtcdTopology } from "../../config/schema/spec";
import { afterRestore, controlPlanes, existingEtcd, keysStage, newTokens, patches } from "./common";
import {
  defineSteps,
  harmless,
  optional,
  readByPlan,
  required,
  type WithEffects,
} from "./definition";

/** The steps of control plane nodes, besides those in node.ts. */
export const controlPlaneSteps = defineSteps({
  /** Runs `kubeadm init` on the first control plane node, unless the cluster answers already. */
  init: {
    roles: controlPlanes,
    parameters: {
      ADDRESS: required(),
      CLUSTER_ID: required(),
      ENDPOINT: required(),
      /** The settings that cannot change after the initialization, one `key=value` per line. */
      SETTINGS: required(),
      KUBEADM_CONFIG: required(),
      ...patches,
      /** Whether this stack sets up the load balancer. */
      BALANCER: required<"built" | "existing">(),
      /** `yes` if the cluster was created or adopted earlier, else empty. With `yes`, the step fails rather than create another cluster. */
      EXISTS: required(),
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      ...existingEtcd,
    },
  },
  /** Upgrades a stacked etcd member to a late patch release, without which etcd cannot reach its next minor version. */
  "intermediate-etcd": {
    roles: controlPlanes,
    isLong: true,
    turns: ["intermediate-etcd"],
    isRepeatedWith: "its host",
    parameters: {
      ADDRESS: required(),
      ETCD_TOPOLOGY: required<"stacked">(),
      /** The etcd release that the member must run before the next minor version, and that release's image. */
      INTERMEDIATE_ETCD: required(),
      IMAGE: required(),
      /** containerd's hosts.toml for the mirror, and the addresses that bypass the HTTP proxy. Both are as in the step `prepare-node`. */
      REGISTRY_MIRROR: required(),
      PROXY_EXCEPTIONS: required(),
    },
  },
  /** Installs the pods of the setting `staticPods`. */
  "update-static-pods": {
    roles: controlPlanes,
    resources: ["static-pods"],
    turns: ["static-pods"],
    hasBaseline: true,
    parameters: {
      CLUSTER_ID: harmless(required()),
      ENDPOINT: harmless(required()),
      /** The user's static pods, as `podLines` writes them; empty for none. */
      PODS: readByPlan(required()),
    } satisfies WithEffects,
  },
  /**
   * Stops the user's static pods that hold a virtual IP, on a node that has left the stack file. `ATTEMPT` changes after an unfinished
   * run, which may have started these pods again.
   */
  leave: {
    roles: controlPlanes,
    parameters: { ENDPOINT: required() },
    runsAgainFor: { ATTEMPT: required() },
  },
  /** Lets the node's API server encrypt Secrets with the generated key, once all API servers can read with that key. */
  encrypt: {
    roles: controlPlanes,
    turns: ["encrypt"],
    parameters: { ADDRESS: required(), ETCD_TOPOLOGY: required<EtcdTopology>() },
  },
  /** Points the node's kubelet and controller manager at the load balancer, or back at the node's own API server. */
  "use-load-balancer": {
    roles: controlPlanes,
    turns: ["use-load-balancer"],
    isRepeatedWith: "its host",
    parameters: {
      ADDRESS: required(),
      KUBERNETES_VERSION: required(),
      /**
       * The names of the control plane nodes in the stack file, separated by spaces. The cluster's list of Nodes would not do: a node that
       * is being removed is still in it, although the load balancer no longer leads there.
       */
      CONTROL_PLANES: required(),
      /** The `host:port` at which the kubelet and the controller manager reach the API. Only given with `failover: fast`. */
      FAILOVER_SERVER: optional(),
    },
    /** `IN_MAINTENANCE` has the names of the control plane nodes in maintenance. */
    runsAgainFor: { JOINED_AS: required(), ...afterRestore, IN_MAINTENANCE: optional() },
  },
  /** Writes the Secrets that are not encrypted yet once more, so that the API server encrypts them. */
  "encrypt-secrets": {
    roles: controlPlanes,
    isLong: true,
    parameters: {},
    /**
     * The step runs again when a node stops writing plain text, or when another key encrypts. `WAITING` names the nodes in maintenance that
     * have not run `encrypt` yet. `KEY` is the number of the key that encrypts, and is only given once a rotation has added a key.
     */
    runsAgainFor: { ...afterRestore, WAITING: required(), KEY: optional() },
  },
  /** Renews the control plane node's certificates that are due. */
  "renew-certificates": { roles: controlPlanes, isStartedOnHost: true, parameters: {} },
  /** Watches for the kubelets' requests for serving certificates, and approves those that it can verify. */
  "approve-kubelets": { roles: controlPlanes, isStartedOnHost: true, parameters: {} },
  /** Prints a kubeconfig with a new key and certificate for a person, or for each worker that is about to join. */
  "issue-kubeconfig": {
    roles: controlPlanes,
    resources: ["join-credentials"],
    parameters: {
      /** The user's name in the cluster, or a line for each of several users. */
      PERSON: required(),
      /** The user's groups, separated by commas; may be empty. */
      PERSON_GROUPS: required(),
      VALID_SECONDS: required(),
      /** kubeadm's configuration with the cluster's name and endpoint. */
      KUBEADM_CONFIG: required(),
    },
    /** `ROUND` counts the runs that have issued join credentials. */
    runsAgainFor: { ROUND: optional() },
  },
  /** After a change of keys, writes the trusted CAs into the cluster's ConfigMaps. */
  "publish-keys": {
    roles: controlPlanes,
    parameters: {},
    runsAgainFor: { ...keysStage, ...afterRestore },
  },
  /** Gives the node's kubelet the cluster's new keys during a rotation. A worker gets them in its update. */
  "kubelet-keys": {
    roles: controlPlanes,
    turns: ["kubelet-keys"],
    parameters: { ...newTokens, ...keysStage },
    runsAgainFor: { JOINED_AS: required() },
  },
  /** Ends a phase of a key rotation: records the phase, and restarts the cluster's own pods that depend on an old key. */
  "end-key-change": {
    roles: controlPlanes,
    resources: ["keys-changed"],
    parameters: {
      KEYS_STAGE: required(),
      /** The phase of the last key rotation. */
      PHASE: required<ReplacementPhase | "none">(),
      /** The keys of that rotation, separated by spaces. */
      REPLACED: required(),
      /** The key whose old version running pods may depend on; empty for none. */
      PODS_DEPEND_ON: required<"ca" | "sa" | "">(),
    },
    runsAgainFor: afterRestore,
  },
});
