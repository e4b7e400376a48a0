import type { EtcdTopology } from "../../config/schema/spec";
import type { Role } from "../../config/facts/topology";
import type { EtcdMemberParameters } from "./etcdSteps";
import type { AdoptParameter } from "./hostSteps";
import type { AccessParameters, RestoredKeysParameters } from "./keySteps";

/** The operation of a running cluster: backups and restores, status, drills, the maintenance of hosts, and its release. */
export interface OperationSteps {
  "schedule-backups": {
    HOST_NAME: string;
    ADDRESS: string;
    /** `OnCalendar=` of a systemd timer; empty if backups are disabled. */
    CALENDAR: string;
  };
  backup: { HOST_NAME: string; ADDRESS: string };
  "check-backups": {
    HOST_NAME: string;
    /** The hosts with an etcd member, by `hostLines`. */
    MEMBERS: string;
    INTERVAL_HOURS: string;
  };
  "list-backups": { HOST_NAME: string };
  "keep-stack": {
    HOST_NAME: string;
    /** The stack's name. */
    STACK: string;
    /** What `pulumi stack export` prints: its secrets are encrypted. */
    STATE_EXPORT: string;
    STACK_FILE: string;
  };
  "rehearse-restore": {
    HOST_NAME: string;
    /** A snapshot, as in `restore.from`. */
    FROM: string;
  };
  "inspect-etcd-data": {
    HOST_NAME: string;
    ADDRESS: string;
  };
  "fetch-snapshot": {
    HOST_NAME: string;
    /** The hosts with an etcd member, by `hostLines`. */
    MEMBERS: string;
    FROM: string;
    /** Identifies the restore. */
    RESTORE: string;
    EVEN_IF_HEALTHY: "yes" | "no";
    /** What `inspect-etcd-data` has printed on the other members. */
    INSPECTED?: string;
  };
  "stop-etcd": {
    HOST_NAME: string;
    /** The hosts with an etcd member, by `hostLines`. */
    MEMBERS: string;
    RESTORE: string;
  };
  "restore-etcd": RestoredKeysParameters &
    EtcdMemberParameters & {
      /** The wanted members, by `etcdMemberLines`. */
      MEMBERS: string;
      FROM: string;
      RESTORE: string;
      /** Only given for a cluster that was taken over. */
      ADOPTED?: "yes";
    };
  "restore-control-plane": AccessParameters &
    RestoredKeysParameters & {
      HOST_NAME: string;
      ADDRESS: string;
      ENDPOINT: string;
      /** kubeadm's InitConfiguration of this host and the cluster's configuration: for a machine that has never joined. */
      KUBEADM_CONFIG: string;
      ETCD_TOPOLOGY: EtcdTopology;
      /** As in `check-members`. */
      MEMBERS: string;
      FROM: string;
      RESTORE: string;
      /** See `patchesParameter`. */
      PATCHES?: string;
      /** These three are as in `take-over`, and only given for a cluster that was taken over. */
      CLUSTER_ID?: string;
      SETTINGS?: string;
      JOIN_RBAC?: string;
    };
  observe: {
    HOST_NAME: string;
    ADDRESS: string;
    /** What the host has: `load-balancer`, `control-plane`, `etcd`, `existing-etcd`, `key-replacement` and `waiting`, separated by spaces. Or only `kubelet`. */
    PARTS: string;
    /** The section of HAProxy's statistics; empty without HAProxy. */
    BACKEND: string;
    /** Empty without one. */
    VIRTUAL_IP: string;
    /** The nodes whose kubelets the API server on this host asks, a line each. */
    NODE_NAMES: string;
    /** The pods of the user's own pod network: `NAMESPACE/pods?labelSelector=SELECTOR`, a line for each DaemonSet. */
    NETWORK_PODS: string;
    /** The time limit of each reading. Default: 2. */
    READ_SECONDS?: string;
  };
  /** See `clusterProofParameters`. */
  probe: {
    HOST_NAME: string;
    ENDPOINT: string;
    DNS_ADDRESS: string;
    DNS_DOMAIN: string;
    POD_NETWORK: "verify" | "enforcing" | "none";
    POD_NETWORK_HELP: string;
    DUAL_STACK?: "yes";
    NODE_NAMES: string;
  };
  "issue-kubeconfig": {
    HOST_NAME: string;
    /** The user's name in the cluster. */
    PERSON: string;
    /** Separated by commas; may be empty. */
    PERSON_GROUPS: string;
    VALID_SECONDS: string;
    /** kubeadm's configuration with the cluster's name and endpoint. */
    KUBEADM_CONFIG: string;
  };
  "list-etcd-members": EtcdHostsParameters;
  "defragment-etcd": EtcdHostsParameters;
  "guard-existing-etcd": {
    HOST_NAME: string;
    ACTION: "restart" | "fault" | "return";
    /** The host that leaves service or returns. */
    GUARDED_NAME: string;
    GUARDED_ADDRESS: string;
    /** See `existingEtcdParameters`. */
    ETCD_ENDPOINTS: string;
    ETCD_PREFIX: string;
  };
  drift: { HOST_NAME: string; CLUSTER_ID: string };
  "lock-cluster": {
    HOST_NAME: string;
    ACTION: "take" | "end" | "leave" | "look";
    /** See `newHolder`. */
    HOLDER: string;
    LEASE_SECONDS: string;
  };
  "begin-drill": {
    HOST_NAME: string;
    ACTION: "kill" | "stop" | "isolate";
    /** The service or static pod to kill or stop; with `isolate` keepalived, or empty. */
    TARGET: string;
    /** Seconds until the fault ends. */
    DURATION: string;
    /** The addresses that an isolated host does not reach, separated by commas; empty for other faults. */
    PEERS: string;
  };
  "plan-maintenance": {
    HOST_NAME: string;
    /** Whether to count the updates of the operating system; `held`: only those that the system leaves to the maintenance. */
    PACKAGES: "yes" | "held" | "no";
    /** When to reboot the host. After `ask` it remembers until its next boot that it always has to be. */
    REBOOT: "needed" | "always" | "ask";
    /** A digest of the wanted hosts' names. A host that was asked in a call for other hosts does not count as asked. */
    ROUND?: string;
  };
  "begin-maintenance": MaintenanceParameters & {
    /** Whether to install the updates of the operating system; `held`: only those that the system leaves to the maintenance. */
    PACKAGES: "yes" | "held" | "no";
    /** Whether to reboot the host in any case. Otherwise it is only rebooted if it needs that. */
    REBOOT: "yes" | "no";
    DRAIN_SECONDS: string;
    /** The load balancer's. */
    PORT: string;
    /** See `existingEtcdParameters`. */
    ETCD_ENDPOINTS?: string;
    ETCD_PREFIX?: string;
  };
  "verify-host": MaintenanceParameters;
  "end-maintenance": { HOST_NAME: string; ROLE: Role };
  "compare-objects": {
    HOST_NAME: string;
    /** A list in JSON, with the `manager` of each, its `manifest` or its `addon`, and perhaps its `namespace`. It may have secrets. */
    APPLIED_MANIFESTS: string;
  };
  "read-route": {
    HOST_NAME: string;
    QUESTION: "host" | "packages" | "http" | "images" | "apis";
    /** What is asked about, one a line. It may have the logins of registries. */
    ITEMS: string;
    /** These four are as in `prepare-node`. */
    PROXY_EXCEPTIONS: string;
    APT_SOURCE?: string;
    APT_KEY?: string;
    CONTAINERD_PACKAGE?: string;
    /** apt's entries for the repositories of Kubernetes, without a mirror. */
    SOURCES?: string;
  };
  "hand-over": AdoptParameter & {
    HOST_NAME: string;
    ADDRESS: string;
    ROLE: Role;
    CLUSTER_ID: string;
    ACTION:
      "check" | "check-cluster" | "hold" | "mark" | "clean-cluster" | "clean-etcd" | "clean-host";
    /** These two are as in `prepare-node`. */
    APT_SOURCE: string;
    KUBERNETES_REPOSITORY: string;
  };
}

/** Where etcd's members are. */
interface EtcdHostsParameters {
  HOST_NAME: string;
  /** The hosts with an etcd member, by `hostLines`. */
  MEMBERS: string;
}

/** What a host is responsible for in the cluster. */
interface MaintenanceParameters {
  HOST_NAME: string;
  ADDRESS: string;
  ROLE: Role;
  /** The hosts with an etcd member, by `hostLines`; empty if this host has none. */
  MEMBERS: string;
  /** Empty if the host is no load balancer, or if no other one can take the address over. */
  VIRTUAL_IP: string;
}
