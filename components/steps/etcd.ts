// Defines the steps for etcd.
import {
  afterRestore,
  controlPlanes,
  droppedKeys,
  etcdHosts,
  etcdMember,
  etcdMembers,
  keysStage,
  removedMembers,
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

type RoleWithEtcdCertificates = "etcd" | "control-plane";

/** The hosts with an etcd member, a line `NAME ADDRESS` each. */
const members = { MEMBERS: required() };

/** The steps for the certificates and the members of an external etcd, and the steps with which the CLI works on any etcd. */
export const etcdSteps = defineSteps({
  /** Puts a member's certificates and the backups' settings on its host. `join-etcd` later passes the certificates on to etcd. */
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
  /** Starts the first member alone, unless another member answers. */
  "init-etcd": { roles: etcdHosts, resources: ["etcd-init"], parameters: etcdMember },
  /** Replacing etcd's CA takes three rounds. In round 1 this step adds the new CA to the trusted CAs, and in round 3 drops the old CAs. */
  "trust-etcd-ca": {
    roles: etcdMembers,
    resources: ["trust-etcd-ca", "drop-etcd-ca"],
    parameters: {
      ROLE: required<RoleWithEtcdCertificates>(),
      ETCD_CA_CERTIFICATE: required(),
      ADDRESS: required(),
      /** What becomes of the CAs that the host has trusted so far. */
      FORMER: required<"keep" | "drop">(),
      /** The addresses of the hosts whose entry in the stack file has `gone: true`, separated by spaces; may be empty. */
      GONE: required(),
    },
  },
  /** Round 2 of replacing etcd's CA: a host gets certificates from the new CA. */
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
      ROLE: required<RoleWithEtcdCertificates>(),
    },
  },
  /** Runs in place of `init-etcd` for an adopted etcd: takes a snapshot, and records in etcd that it belongs to this stack. */
  "take-over-etcd": {
    roles: etcdHosts,
    isLong: true,
    resources: ["etcd-init"],
    parameters: { ADDRESS: required(), CLUSTER_ID: required(), ...members },
  },
  /** Runs before any member joins: refuses what would cost etcd its quorum, and removes the members of replaced machines. */
  "check-etcd-members": {
    roles: etcdHosts,
    resources: ["etcd-check-members"],
    isRepeatedWith: "the cluster",
    parameters: {
      CLUSTER_ID: required(),
      ETCD_VERSION: required(),
      /** A new version of Kubernetes makes the step take a snapshot. */
      KUBERNETES_VERSION: required(),
      /** The wanted members, a line `NAME ADDRESS IDENTITY` each (`etcdMemberLines`). */
      MEMBERS: required(),
      /** A patch release that the members must run before etcd's next minor version. It is only given if they need that upgrade first. */
      INTERMEDIATE_ETCD: optional(),
      ...removedMembers,
    },
    runsAgainFor: afterRestore,
  },
  /** Makes a host a member, or updates its member to the stack file's release, settings and certificates. */
  "join-etcd": {
    roles: etcdHosts,
    resources: ["join", "intermediate-etcd"],
    hasBaseline: true,
    parameters: {
      ...etcdMember,
      /** If this patch release is given, the step only upgrades a member to it. The next four parameters are for its download. */
      INTERMEDIATE_ETCD: readByPlan(optional()),
      ETCD_SOURCE: harmless(optional()),
      SHA256_AMD64: harmless(ifGiven()),
      SHA256_ARM64: harmless(ifGiven()),
      PROXY_EXCEPTIONS: harmless(optional()),
    } satisfies WithEffects<"etcd">,
    /** `CERTIFICATES` changes with a renewal, so the members get their new certificates one after the other. */
    runsAgainFor: { CERTIFICATES: harmless(required()), ...afterRestore, ...keysStage },
  },
  /** Removes the members that have left the stack file, and verifies the rest. `CHECKED` is the output of `check-etcd-members`. */
  "reconcile-etcd-members": {
    roles: etcdHosts,
    resources: ["etcd-reconcile-members"],
    /** `MEMBERS` has the wanted members, a line `NAME ADDRESS ID MODE` each (`joinedEtcdLines`). */
    parameters: { CLUSTER_ID: required(), MEMBERS: required(), ...removedMembers },
    runsAgainFor: { CHECKED: required(), ...afterRestore },
  },
  /** Installs the service that keeps a control plane node's API server away from the sick members of an external etcd. */
  "configure-etcd-guard": {
    roles: controlPlanes,
    resources: ["etcd-guard"],
    hasBaseline: true,
    /** `GUARD_PROGRAM` is the script that the service runs, as `etcdGuard` renders it. */
    parameters: { GUARD_PROGRAM: required() },
  },
  /** Prints what etcd's members say of themselves, for `kubeadm-ha etcd members`. */
  "list-etcd-members": { roles: etcdMembers, parameters: members },
  /**
   * Frees the unused space in etcd's databases, for `kubeadm-ha etcd defragment`. With `program`, the current script is sent along,
   * because the script that kubeadm-ha 1.1.0 has installed would defragment all members at each call.
   */
  "defragment-etcd": {
    program: "command",
    isLong: true,
    disturbs: true,
    parameters: {
      ...members,
      /** `begin` lists the members in their order, `member` defragments one of them, and `end` disarms the alarm NOSPACE. */
      ACTION: required<"begin" | "member" | "end">(),
      /** The next two parameters are only for the action `member`. */
      MEMBER_ID: optional(),
      STACKED: optional<"yes">(),
    },
  },
  /** Keeps a control plane node's API server away from one member of an external etcd while that member is defragmented. */
  "hold-etcd-member": {
    program: "command",
    parameters: {
      ACTION: required<"hold" | "release">(),
      /** The member's host, as the stack file has it. */
      MEMBER_NAME: required(),
      MEMBER_ADDRESS: required(),
      /** How many connections the API server had to the member, as `hold` has printed. If given, `release` waits until they are back. */
      CONNECTIONS: optional(),
    },
  },
  /** Protects an etcd that the user runs while a command takes a host out of service. */
  "guard-existing-etcd": {
    roles: controlPlanes,
    parameters: {
      /**
       * `fault` fails if etcd has no quorum without the guarded host. So does `restart`, but it lets an etcd of one or two members pause.
       * `return` waits until the host's member serves again.
       */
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
