// Defines the steps that only control plane nodes run. A step is a script that runs on a host; definition.ts explains the fields.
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
      JOIN_RBAC: required(),
      /** Whether this stack sets up the load balancer. */
      BALANCER: required<"built" | "existing">(),
      /** Not empty if the step is repeated (`pulumi up --replace`). The cluster must answer then. */
      EXISTS: required(),
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      ...existingEtcd,
    },
  },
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
      /** The next two parameters are as in `prepare-node`. */
      REGISTRY_MIRROR: required(),
      PROXY_EXCEPTIONS: required(),
    },
  },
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
  leave: {
    roles: controlPlanes,
    parameters: { ENDPOINT: required() },
    runsAgainFor: { ATTEMPT: required() },
  },
  encrypt: {
    roles: controlPlanes,
    turns: ["encrypt"],
    parameters: { ADDRESS: required(), ETCD_TOPOLOGY: required<EtcdTopology>() },
  },
  "use-load-balancer": {
    roles: controlPlanes,
    turns: ["use-load-balancer"],
    isRepeatedWith: "its host",
    parameters: {
      ADDRESS: required(),
      KUBERNETES_VERSION: required(),
      /** The wanted nodes' names, separated by spaces. A leaving node still has its Node, but the load balancer no longer leads there. */
      CONTROL_PLANES: required(),
      /** See `failoverServerOf`. */
      FAILOVER_SERVER: optional(),
    },
    /** `IN_MAINTENANCE` has the names of the control plane nodes in maintenance. */
    runsAgainFor: { JOINED_AS: required(), ...afterRestore, IN_MAINTENANCE: optional() },
  },
  "encrypt-secrets": {
    roles: controlPlanes,
    isLong: true,
    parameters: {},
    runsAgainFor: { ...afterRestore, WAITING: required(), KEY: optional() },
  },
  "renew-certificates": { roles: controlPlanes, isStartedOnHost: true, parameters: {} },
  "approve-kubelets": { roles: controlPlanes, isStartedOnHost: true, parameters: {} },
  "issue-kubeconfig": {
    roles: controlPlanes,
    parameters: {
      /** The user's name in the cluster. */
      PERSON: required(),
      /** The user's groups, separated by commas; may be empty. */
      PERSON_GROUPS: required(),
      VALID_SECONDS: required(),
      /** kubeadm's configuration with the cluster's name and endpoint. */
      KUBEADM_CONFIG: required(),
    },
  },
  "publish-keys": {
    roles: controlPlanes,
    parameters: {},
    runsAgainFor: { ...keysStage, ...afterRestore },
  },
  "kubelet-keys": {
    roles: controlPlanes,
    turns: ["kubelet-keys"],
    parameters: { ...newTokens, ...keysStage },
    runsAgainFor: { JOINED_AS: required() },
  },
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
