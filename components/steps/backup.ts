// Defines the steps that back etcd up and restore it.
import type { EtcdTopology } from "../../config/schema/spec";
import {
  credentialAccess,
  afterRestore,
  controlPlanes,
  etcdHosts,
  etcdMember,
  etcdMembers,
  patches,
} from "./common";
import { defineSteps, ifGiven, optional, required } from "./definition";

/** The hosts with an etcd member, a line `NAME ADDRESS` each. */
const members = { MEMBERS: required() };

/** `FROM` names the snapshot, as the setting `restore.from` does. `RESTORE` is the id of this restore. */
const restoreSource = { FROM: required(), RESTORE: required() };

/** A snapshot may have old CAs and revoked credentials. With these parameters, a restore keeps them from becoming valid again. */
const restoredKeys = {
  /** The Kubernetes CAs that the hosts trust. Only given once the cluster's keys have changed. */
  CURRENT_CAS: optional(),
  /** The front proxy's CAs that the hosts trust. Only given once the cluster's keys have changed. */
  CURRENT_PROXY_CAS: optional(),
  /** Given if the stack has revoked credentials, with the setting `keys.credentials`. */
  HAS_REVOKED: optional<"yes">(),
};

/** The steps for backups and restores of etcd. */
export const backupSteps = defineSteps({
  /** Sets up the systemd timer for backups. `REPOSITORY` is the setting `backup.repository`. */
  "schedule-backups": {
    roles: etcdMembers,
    hasBaseline: true,
    /** `CALENDAR` is `OnCalendar=` of a systemd timer; empty if backups are disabled. */
    parameters: { ADDRESS: required(), CALENDAR: required() },
    runsAgainFor: { REPOSITORY: required(), ...afterRestore },
  },
  /** Takes a snapshot of this host's etcd member, sends it to the backup repository if there is one, and prints its name. */
  backup: { roles: etcdMembers, isLong: true, parameters: { ADDRESS: required() } },
  /** Warns if the newest backup is too old. `VERIFIED` is the smoke test's output, so the step runs again after each smoke test. */
  "check-backups": {
    roles: etcdMembers,
    resources: ["backups-check"],
    parameters: { ...members, INTERVAL_HOURS: required() },
    /** `KEPT_KEYS` is only given with a repository, which gets Pulumi's state before this step (resources/etcd/keepState.ts). */
    runsAgainFor: { VERIFIED: required(), KEPT_KEYS: optional() },
  },
  /** Prints the backups that this host can restore, for `kubeadm-ha backup list`. */
  "list-backups": { roles: etcdMembers, parameters: {} },
  /** Sends Pulumi's state, and the stack file if it is given, to the backup repository. */
  "keep-stack": {
    roles: etcdMembers,
    /** `STACK` is the stack's name. `STATE_EXPORT` is what `pulumi stack export` prints: its secrets are encrypted. */
    parameters: { STACK: required(), STATE_EXPORT: required(), STACK_FILE: optional() },
  },
  /** Restores a backup into a second etcd beside the running one, counts its objects, and deletes it again. */
  "rehearse-restore": {
    roles: etcdMembers,
    isLong: true,
    /** With `ONLY_VOLUMES`, the step prints the stored PersistentVolumes instead, for `kubeadm-ha plan --live`. */
    parameters: { FROM: restoreSource.FROM, ONLY_VOLUMES: optional<"yes">() },
  },
  /** Lists the objects that a restore would lose or revert. */
  "preview-restore": {
    program: "command",
    parameters: {
      ROLE: required<"etcd" | "control-plane">(),
      ...members,
      FROM: restoreSource.FROM,
    },
  },
  /**
   * A restore loads the snapshot into one member. On each other member, this step lists the copies of etcd's data, so that
   * `fetch-snapshot` can compare them with the snapshot.
   * `ATTEMPT` is a counter that repeats this step in each run, until `fetch-snapshot` has succeeded.
   */
  "inspect-etcd-data": {
    roles: etcdMembers,
    program: "command",
    isLong: true,
    /** With `WITH_SNAPSHOT`, the host's newest snapshot is listed even if its member has newer data. */
    parameters: { ADDRESS: required(), WITH_SNAPSHOT: optional<"yes">() },
    runsAgainFor: { ATTEMPT: required() },
  },
  /** Gets the snapshot, and refuses the restore if etcd works or another host has newer data. */
  "fetch-snapshot": {
    roles: etcdMembers,
    isLong: true,
    parameters: {
      ...members,
      ...restoreSource,
      EVEN_IF_HEALTHY: required<"yes" | "no">(),
      /** What `inspect-etcd-data` has printed on the other members. */
      INSPECTED: ifGiven(),
    },
  },
  /** Stops etcd and moves its data to another directory. It runs on each member except the member that is restored. */
  "stop-etcd": {
    roles: etcdMembers,
    isLong: true,
    parameters: { RESTORE: required(), ...members },
  },
  /** Restores one member of an external etcd, which the other members then join. */
  "restore-etcd": {
    roles: etcdHosts,
    isLong: true,
    resources: ["etcd-restore"],
    /** Here `MEMBERS` has lines `NAME ADDRESS IDENTITY`. `ADOPTED` is only given for a cluster that was taken over. */
    parameters: { ...etcdMember, ...restoreSource, ...restoredKeys, ADOPTED: optional<"yes">() },
  },
  /** Brings the first control plane node back. With stacked etcd, it restores that node's member. */
  "restore-control-plane": {
    roles: controlPlanes,
    isLong: true,
    resources: ["restore"],
    parameters: {
      ADDRESS: required(),
      ENDPOINT: required(),
      /** kubeadm's configuration for this host and the cluster. A machine that has never joined needs it. */
      KUBEADM_CONFIG: required(),
      ...patches,
      ETCD_TOPOLOGY: required<EtcdTopology>(),
      /** The nodes of the stack file, as `memberLines` (text/records.ts) writes them. */
      MEMBERS: required(),
      ...restoreSource,
      ...credentialAccess,
      ...restoredKeys,
      /** The next two parameters are described at `take-over` in cluster.ts. They are only given for a cluster that was taken over. */
      CLUSTER_ID: optional(),
      SETTINGS: optional(),
    },
  },
});
