// Lists of roles and groups of parameters that the definitions of several steps share.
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

/** The id of the last restore; empty for none. A step lists this under `runsAgainFor`, to run again after each restore. */
export const afterRestore = { RESTORED: required() };

/** The digest of the host's settings that `kubeadm-ha adopt` has stored in `adopt.hosts`. A host is only taken over if it still matches. */
export const adoptee = { ADOPT: harmless(optional()) };

/** The versions of Kubernetes on a node. */
export const nodeVersions = {
  /** The version of the node's kubelet. */
  KUBERNETES_VERSION: readByPlan(required()),
  /** The cluster's version, for the node's kubeadm and kubectl. Only given to a worker whose pool keeps an older kubelet. */
  CLUSTER_VERSION: readByPlan(optional()),
};

/** The setting `kubernetes.rollback.from`: the version from which the cluster is rolled back. */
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
  /** The members that etcd should have. Each has a line that begins with `NAME ADDRESS`. */
  MEMBERS: harmless(required()),
};

/** A number that grows whenever the cluster's keys change, as in each stage of a rotation. Not given before the first change. */
export const keysStage = { KEYS_STAGE: readByPlan(optional()) };

/** Given if another key has begun to sign the tokens of service accounts. It only changes with `KEYS_STAGE`. */
export const newTokens = { NEW_TOKENS: harmless(optional<"yes">()) };

/** The digests of the old keys that a rotation has retired, one per line. Not given before a rotation has retired a key. */
export const droppedKeys = { DROPPED_KEYS: harmless(optional()) };

/** The parameters that give the stack's kubeconfig its rights. Not given while the stack has a kubeconfig that cannot be revoked. */
export const credentialAccess = {
  /** The setting `keys.credentials`, a number that the user raises to replace the kubeconfig. */
  CREDENTIALS: optional(),
  /** The manifest with the role bindings of that kubeconfig, from render/keys/accessRbac.ts. */
  ACCESS_RBAC: optional(),
};

/** kubeadm's patches, as a JSON object that maps each patch file to its content. */
export const patches = { PATCHES: readByPlan(optional()) };

/** The rules from `kubernetes.rollout` that a node's turn must respect, in JSON. Not given if all rules have their defaults. */
export const turnRules = { RULES: optional() };

/** The ports that the load balancers forward to this node. Each has a line: the node's address, the port, and other nodes that serve it. */
export const servedPorts = { SERVED_PORTS: harmless(optional()) };

/** The user's commands that run before and after a node is disturbed, one line of JSON each. */
export const userCommands = { BEFORE_NODE: optional(), AFTER_NODE: optional() };

/** The settings of a node's services. A new node gets them in the step `prepare`, and a node that has joined in the step `update`. */
export const nodeServices = {
  CONTAINERD_PACKAGE: readByPlan(required()),
  /** How many files a process in a pod may open. */
  OPEN_FILES: readByPlan(required()),
  /** Lines `NAME=VALUE` for the kubelet's environment, which shorten its wait for a dead connection. Only given with `failover: fast`. */
  CLIENT_ENVIRONMENT: restarts("kubelet", "its time limit for dead connections", optional()),
};

/** `REMOVED` names the members that the user has taken out of the stack file, separated by spaces. A step removes no other member. */
export const removedMembers = { REMOVED: optional() };
