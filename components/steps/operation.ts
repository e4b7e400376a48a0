// Defines the steps with which the CLI operates a running cluster.
import type { Role } from "../../config/facts/topology";
import { adoptee, controlPlanes, everyHost, existingEtcd, servedPorts } from "./common";
import { defineSteps, optional, required } from "./definition";

/** The parameters that tell the steps of `kubeadm-ha maintenance` what the host does in the cluster. */
const duties = {
  ADDRESS: required(),
  ROLE: required<Role>(),
  /** The hosts with an etcd member, a line `NAME ADDRESS` each; empty if this host has no member. */
  MEMBERS: required(),
  /** Empty if the host is not a load balancer, or if no other load balancer can take the address over. */
  VIRTUAL_IP: required(),
};

/** Which updates of the operating system to install: all (`yes`), none (`no`), or only those that automatic updates hold back (`held`). */
const packages = { PACKAGES: required<"yes" | "held" | "no">() };

/** The steps for the status, drift, drills (faults that are caused on purpose), maintenance, and the release of a cluster. */
export const operationSteps = defineSteps({
  /** Prints what a host sees of the cluster, for `kubeadm-ha status`. */
  observe: {
    roles: everyHost,
    parameters: {
      ADDRESS: required(),
      /**
       * What to observe, separated by spaces: `load-balancer`, `forwarded-ports`, `control-plane`, `etcd`, `existing-etcd`,
       * `key-replacement`, and `waiting` (what waits for `kubeadm-ha maintenance`). `kubelet` or `volumes` must be the only part.
       */
      PARTS: required(),
      /** The HAProxy backend whose statistics are read; empty without HAProxy. */
      BACKEND: required(),
      /** Empty without a virtual IP. */
      VIRTUAL_IP: required(),
      /** The nodes whose kubelets this host's API server is to reach as a test, a line each. */
      NODE_NAMES: required(),
      /** The pods of the user's own pod network: `NAMESPACE/pods?labelSelector=SELECTOR`, a line for each DaemonSet. */
      NETWORK_PODS: required(),
      /** The time limit for each single thing that the script reads. Default: 2. */
      READ_SECONDS: optional(),
      /** `IngressRules` in JSON, with which the script finds unsafe Ingresses. Only given with the setting `ingress`. */
      INGRESS_RULES: optional(),
      /** The name of the Secret in `ingress.defaultCertificate`. */
      DEFAULT_CERTIFICATE: optional(),
      /** The URLs of an existing etcd, separated by spaces. */
      ETCD_ENDPOINTS: optional(),
      /** The directory of the local volumes. Only given with the setting `localStorage`. */
      VOLUMES_DIRECTORY: optional(),
    },
  },
  /** Compares a host with its baselines. */
  drift: { roles: everyHost, parameters: { CLUSTER_ID: required() } },
  /** Causes a fault on a host, for `kubeadm-ha drill`. The fault ends by itself. */
  "begin-drill": {
    roles: everyHost,
    disturbs: true,
    parameters: {
      /** `isolate` cuts the host off from `PEERS`. `remove` also cuts off its pods, so that the host seems to have lost power. */
      ACTION: required<"kill" | "stop" | "isolate" | "remove">(),
      /** The service or static pod to kill or stop. With `isolate` and `remove`, it is `keepalived` if the host may have the virtual IP. */
      TARGET: required(),
      /** Seconds until the fault ends. */
      DURATION: required(),
      /** The addresses that an isolated host does not reach, separated by commas; empty for other faults. */
      PEERS: required(),
    },
  },
  /** Measures, on a control plane node that stays up, what applications notice of a drill. */
  "watch-drill": {
    roles: controlPlanes,
    isLong: true,
    parameters: {
      ACTION: required<"list" | "begin" | "report" | "end">(),
      /** The node that the drill takes down. This parameter and the following ones are only given if the action needs them. */
      NODE: optional(),
      LIMIT_SECONDS: optional(),
      /** The address and the domain of the cluster's DNS. */
      DNS_ADDRESS: optional(),
      DNS_DOMAIN: optional(),
      /** `host:port`, and the number of connections to open there. Only given with the setting `ingress`. */
      INGRESS: optional(),
      INGRESS_CONNECTIONS: optional(),
    },
  },
  /** Sets or removes the taint out-of-service of a node whose machine is off. `check` prints the pods that the taint would free. */
  "out-of-service": {
    roles: controlPlanes,
    parameters: {
      ACTION: required<"check" | "begin" | "end">(),
      NODE: required(),
      NODE_ADDRESS: required(),
    },
  },
  /** Reports what `kubeadm-ha maintenance` has to do on a host. The next three steps then do that, in their order. */
  "plan-maintenance": {
    roles: everyHost,
    parameters: {
      ...packages,
      /** When to reboot the host. `ask` makes the host remember, until its next boot, that `--reboot always` has yet to reboot it. */
      REBOOT: required<"needed" | "always" | "ask">(),
      /** A digest of the names of all hosts in this maintenance. A remembered `ask` only counts in a call with the same digest. */
      ROUND: optional(),
    },
  },
  /** Begins `kubeadm-ha maintenance` on a host: takes the host out of service, installs updates, and restarts or reboots as needed. */
  "begin-maintenance": {
    roles: everyHost,
    isLong: true,
    disturbs: true,
    parameters: {
      ...duties,
      ...packages,
      /** Whether to reboot the host in any case. Otherwise it is only rebooted if it needs that. */
      REBOOT: required<"yes" | "no">(),
      DRAIN_SECONDS: required(),
      /** The load balancer's port. */
      PORT: required(),
      ...existingEtcd,
      ...servedPorts,
    },
  },
  /** Follows `begin-maintenance`, and waits until the host's part of the cluster works again. */
  "verify-host": { roles: everyHost, isLong: true, parameters: duties },
  /** Ends the maintenance of a host, and uncordons its node unless the user had cordoned it. */
  "end-maintenance": { roles: everyHost, parameters: { ROLE: required<Role>() } },
  /**
   * Checks whether a host can download the packages and images that a run needs, for `kubeadm-ha plan --live` and `kubeadm-ha upgrade`.
   * For this step, a host of any role gets the shared scripts of a control plane node.
   */
  "read-route": {
    program: "command",
    parameters: {
      QUESTION: required<"host" | "packages" | "http" | "images" | "apis">(),
      /** The things that the question is about, such as packages, URLs or images, one per line. They may contain logins of registries. */
      ITEMS: required(),
      /** The addresses that bypass the HTTP proxy. This and the next three parameters have the values that the step `prepare-node` gets. */
      PROXY_EXCEPTIONS: required(),
      APT_SOURCE: optional(),
      APT_KEY: optional(),
      CONTAINERD_PACKAGE: optional(),
      /** apt's entries for the repositories of Kubernetes, without a mirror. */
      SOURCES: optional(),
    },
  },
  /** Hands a host over to plain kubeadm, for `kubeadm-ha release`. The script's header explains each action. */
  "hand-over": {
    program: "command",
    parameters: {
      ...adoptee,
      ADDRESS: required(),
      ROLE: required<Role>(),
      CLUSTER_ID: required(),
      ACTION: required<
        "check" | "check-cluster" | "hold" | "mark" | "clean-cluster" | "clean-etcd" | "clean-host"
      >(),
      /** The apt sources, with the values that the step `prepare-node` gets. */
      APT_SOURCE: required(),
      KUBERNETES_REPOSITORY: required(),
    },
  },
});
