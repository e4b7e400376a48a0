// Defines the steps for etcd. A step is a script that runs on a host; definition.ts explains the fields.
import {
  afterRestore,
  controlPlanes,
  droppedKeys,
  etcdHosts,
  etcdMember,
  etcdMembers,
  keysStage,
} from "./common";
import {
  defineSteps,
  harmless,
  ifGiven,
  optional,
  readByPlan,
  required,
  type WithEffects,
} from "./definition";

type EtcdUser = "etcd" | "control-plane";

/** The hosts with an etcd member, as `hostLines` writes them. */
const members = { MEMBERS: required() };

/** The steps for the certificates and the members of an external etcd, and the steps with which the CLI works on any etcd. */
export const etcdSteps = defineSteps({
  "certificates-etcd": {
    roles: etcdHosts,
    resources: ["certificates"],
    hasBaseline: true,
    parameters: {
      ETCD_CA_CERTIFICATE: required(),
      SERVER_CERTIFICATE: required(),
      SERVER_KEY: required(),
      PEER_CERTIFICATE: required(),
      PEER_KEY: required(),
      CLIENT_CERTIFICATE: required(),
      CLIENT_KEY: required(),
      ...droppedKeys,
      BACKUP_SETTINGS: required(),
    },
    runsAgainFor: { RESTORED: optional() },
  },
  "init-etcd": { roles: etcdHosts, resources: ["etcd-init"], parameters: etcdMember },
  "trust-etcd-ca": {
    roles: etcdMembers,
    resources: ["trust-etcd-ca", "drop-etcd-ca"],
    parameters: {
      ROLE: required<EtcdUser>(),
      ETCD_CA_CERTIFICATE: required(),
      ADDRESS: required(),
      /** What becomes of the CAs that the host has trusted so far. */
      FORMER: required<"keep" | "drop">(),
      /** The addresses of the lost hosts, separated by spaces; may be empty. */
      GONE: required(),
    },
  },
  "certificates-reissued": {
    roles: etcdMembers,
    resources: ["reissued-certificates"],
    parameters: {
      ETCD_CA_CERTIFICATE: required(),
      /** Only a host with an etcd member gets the server's and the peer's certificate and key. */
      SERVER_CERTIFICATE: optional(),
      SERVER_KEY: optional(),
      PEER_CERTIFICATE: optional(),
      PEER_KEY: optional(),
      CLIENT_CERTIFICATE: required(),
      CLIENT_KEY: required(),
      ROLE: required<EtcdUser>(),
    },
  },
  "take-over-etcd": {
    roles: etcdHosts,
    isLong: true,
    resources: ["etcd-init"],
    parameters: { ADDRESS: required(), CLUSTER_ID: required(), ...members },
  },
  "check-etcd-members": {
    roles: etcdHosts,
    resources: ["etcd-check-members"],
    isRepeatedWith: "the cluster",
    parameters: {
      CLUSTER_ID: required(),
      ETCD_VERSION: required(),
      /** A new version of Kubernetes makes the step take a snapshot. */
      KUBERNETES_VERSION: required(),
      /** The wanted members, as `etcdMemberLines` writes them. */
      MEMBERS: required(),
      /** Given if the members get this release first. */
      INTERMEDIATE_ETCD: optional(),
    },
    runsAgainFor: afterRestore,
  },
  "join-etcd": {
    roles: etcdHosts,
    resources: ["join", "intermediate-etcd"],
    hasBaseline: true,
    parameters: {
      ...etcdMember,
      /** If this release is given, the step only upgrades a member to it. The next four parameters are for its download. */
      INTERMEDIATE_ETCD: readByPlan(optional()),
      ETCD_SOURCE: harmless(optional()),
      SHA256_AMD64: harmless(ifGiven()),
      SHA256_ARM64: harmless(ifGiven()),
      PROXY_EXCEPTIONS: harmless(optional()),
    } satisfies WithEffects<"etcd">,
    runsAgainFor: { CERTIFICATES: harmless(required()), ...afterRestore, ...keysStage },
  },
  "reconcile-etcd-members": {
    roles: etcdHosts,
    resources: ["etcd-reconcile-members"],
    /** `MEMBERS` has the wanted members, as `joinedEtcdLines` writes them. */
    parameters: { CLUSTER_ID: required(), MEMBERS: required() },
    runsAgainFor: { CHECKED: required(), ...afterRestore },
  },
  "configure-etcd-guard": {
    roles: controlPlanes,
    resources: ["etcd-guard"],
    hasBaseline: true,
    /** The program keeps the node's API server away from unhealthy members: see `etcdGuard`. */
    parameters: { GUARD_PROGRAM: required() },
  },
  "list-etcd-members": { roles: etcdMembers, parameters: members },
  /** This step brings its own program, because the installed script of version 1.1.0 would defragment all members at each call. */
  "defragment-etcd": {
    program: "role",
    isLong: true,
    disturbs: true,
    parameters: {
      ...members,
      ACTION: required<"begin" | "member" | "end">(),
      /** The next two parameters are only for the action `member`. */
      MEMBER_ID: optional(),
      STACKED: optional<"yes">(),
    },
  },
  /** This step runs on the control plane nodes of a cluster with an external etcd. */
  "hold-etcd-member": {
    program: "role",
    parameters: {
      ACTION: required<"hold" | "release">(),
      /** The member's host, as the stack file has it. */
      MEMBER_NAME: required(),
      MEMBER_ADDRESS: required(),
      /** The number that `hold` has printed. Without it, `release` does not wait for the API server. */
      CONNECTIONS: optional(),
    },
  },
  "guard-existing-etcd": {
    roles: controlPlanes,
    parameters: {
      ACTION: required<"restart" | "fault" | "return">(),
      /** The host that leaves service or returns. */
      GUARDED_NAME: required(),
      GUARDED_ADDRESS: required(),
      /** etcd's client URLs, separated by spaces, and the prefix of the API servers' keys. */
      ETCD_ENDPOINTS: required(),
      ETCD_PREFIX: required(),
    },
  },
});
