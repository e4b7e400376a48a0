// The groups of host roles and of parameters (variables of a step's script) that the definitions of several steps share. Three wrappers
// tell the plan what a changed parameter does: with `harmless` it needs no line in the plan, with `readByPlan` the plan's own code looks at
// the value, and with `restarts` it restarts the named service. definition.ts has the details.
import type { Role } from "../../config/facts/topology";
import { harmless, optional, readByPlan, required, restarts } from "./definition";

export const everyHost: readonly Role[] = ["load-balancer", "etcd", "control-plane", "worker"];
export const allButWorkers: readonly Role[] = ["load-balancer", "etcd", "control-plane"];
export const nodes: readonly Role[] = ["control-plane", "worker"];
export const controlPlanes: readonly Role[] = ["control-plane"];
export const workers: readonly Role[] = ["worker"];
export const loadBalancers: readonly Role[] = ["load-balancer"];
export const etcdHosts: readonly Role[] = ["etcd"];
/** Hosts that may have an etcd member, stacked or external. */
export const etcdMembers: readonly Role[] = ["etcd", "control-plane"];

/** The id of the last restore; empty for none. A step that has it in `runsAgainFor` runs again after each restore. */
export const afterRestore = { RESTORED: required() };

/**
 * The host's digest in `adopt.hosts`. By that digest, steps recognize an adoptee: a host of a running cluster that the stack takes over.
 */
export const adoptee = { ADOPT: harmless(optional()) };

/** The versions of Kubernetes on a node. */
export const nodeVersions = {
  /** The version of the node's kubelet. */
  KUBERNETES_VERSION: readByPlan(required()),
  /** The cluster's version, which the node's kubeadm and kubectl have too. Only given to a worker whose kubelet is held at an older one. */
  CLUSTER_VERSION: readByPlan(optional()),
};

/** The setting `kubernetes.rollback.from`. */
export const rollbackFrom = { ROLLBACK_FROM: optional() };

/** The parameters for an etcd that the user runs (`etcd.topology: existing`). They are not given with another topology. */
export const existingEtcd = {
  /** etcd's client URLs, separated by spaces. */
  ETCD_ENDPOINTS: optional(),
  /** The prefix of the API servers' keys in etcd. */
  ETCD_PREFIX: optional(),
};

/** What makes a host a member of an external etcd. */
export const etcdMember = {
  ADDRESS: harmless(required()),
  CLUSTER_ID: harmless(required()),
  ETCD_VERSION: readByPlan(required()),
  /** The member's settings: /etc/etcd/etcd.env. */
  ETCD_ENVIRONMENT: readByPlan(required()),
  ETCD_UNIT: restarts("etcd", "etcd.service", required()),
  /** The wanted members, a line each that begins with `NAME ADDRESS`. */
  MEMBERS: harmless(required()),
};

/** A counter of the changes of keys (`KeyState.stage`). Only given once the cluster's keys have changed. */
export const keysStage = { KEYS_STAGE: readByPlan(optional()) };

/** Given if another key has begun to sign the tokens of service accounts. It only changes with `KEYS_STAGE`. */
export const newTokens = { NEW_TOKENS: harmless(optional<"yes">()) };

/** The digests of dropped keys, one per line. Only given once a rotation has dropped a key. */
export const droppedKeys = { DROPPED_KEYS: harmless(optional()) };

/** The parameters that grant the current credentials their rights. Only given if the stack's kubeconfig can be revoked. */
export const credentialAccess = {
  /** The setting `keys.credentials`. */
  CREDENTIALS: optional(),
  /** The role bindings of those credentials: see `accessRbac`. */
  ACCESS_RBAC: optional(),
};

/** kubeadm's patches, as an object in JSON with the patch of each file. */
export const patches = { PATCHES: readByPlan(optional()) };

/** What a node's turn must respect: `TurnRules` in JSON, from `kubernetes.rollout`. Only given if a rule does not have its default. */
export const turnRules = { RULES: optional() };

/** The ports that the load balancers forward to this node: see `servedPortsParameter`. */
export const servedPorts = { SERVED_PORTS: harmless(optional()) };

/** The user's commands that run before and after a node is disturbed, one line of JSON each. */
export const userCommands = { BEFORE_NODE: optional(), AFTER_NODE: optional() };

/** The settings of a node's services. A new node gets them with its preparation, and a member with its update. */
export const nodeServices = {
  CONTAINERD_PACKAGE: readByPlan(required()),
  /** How many files a process in a pod may open. */
  OPEN_FILES: readByPlan(required()),
  /** Lines `NAME=VALUE` for the kubelet's environment, which shorten its wait for a dead connection. Only given with `failover: fast`. */
  CLIENT_ENVIRONMENT: restarts("kubelet", "its time limit for dead connections", optional()),
};
