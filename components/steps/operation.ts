import type { Role } from "../../config/facts/topology";
import { adoptee, controlPlanes, everyHost, existingEtcd, servedPorts } from "./common";
import { defineSteps, optional, required } from "./definition";

/** What a host is responsible for in the cluster. */
const duties = {
  ADDRESS: required(),
  ROLE: required<Role>(),
  /** The hosts with an etcd member, by `hostLines`; empty if this host has none. */
  MEMBERS: required(),
  /** Empty if the host is no load balancer, or if no other one can take the address over. */
  VIRTUAL_IP: required(),
};

/** Whether the updates of the operating system count; `held`: only those that the system leaves to the maintenance. */
const packages = { PACKAGES: required<"yes" | "held" | "no">() };

/** What the commands do on any host of a running cluster: status, drift, drills, maintenance, and its release. */
export const operationSteps = defineSteps({
  observe: {
    roles: everyHost,
    parameters: {
      ADDRESS: required(),
      /** What the host has: `load-balancer`, `forwarded-ports`, `control-plane`, `etcd`, `existing-etcd`, `key-replacement` and `waiting`, separated by spaces. Or only `kubelet`, or only `volumes`. */
      PARTS: required(),
      /** The section of HAProxy's statistics; empty without HAProxy. */
      BACKEND: required(),
      /** Empty without one. */
      VIRTUAL_IP: required(),
      /** The nodes whose kubelets the API server on this host asks, a line each. */
      NODE_NAMES: required(),
      /** The pods of the user's own pod network: `NAMESPACE/pods?labelSelector=SELECTOR`, a line for each DaemonSet. */
      NETWORK_PODS: required(),
      /** The time limit of each reading. Default: 2. */
      READ_SECONDS: optional(),
      /** `IngressRules` in JSON. Only given with the setting `ingress`. */
      INGRESS_RULES: optional(),
      /** The name of the Secret in `ingress.defaultCertificate`. */
      DEFAULT_CERTIFICATE: optional(),
      /** The URLs of an existing etcd, separated by spaces. */
      ETCD_ENDPOINTS: optional(),
      /** Only given with the setting `localStorage`. */
      VOLUMES_DIRECTORY: optional(),
    },
  },
  drift: { roles: everyHost, parameters: { CLUSTER_ID: required() } },
  "begin-drill": {
    roles: everyHost,
    disturbs: true,
    parameters: {
      ACTION: required<"kill" | "stop" | "isolate" | "remove">(),
      /** The service or static pod to kill or stop; with `isolate` and `remove` keepalived, or empty. */
      TARGET: required(),
      /** Seconds until the fault ends. */
      DURATION: required(),
      /** The addresses that an isolated host does not reach, separated by commas; empty for other faults. */
      PEERS: required(),
    },
  },
  "watch-drill": {
    roles: controlPlanes,
    isLong: true,
    parameters: {
      ACTION: required<"list" | "begin" | "report" | "end">(),
      /** The node that the drill takes away. This and the following ones are only given where the action needs them. */
      NODE: optional(),
      LIMIT_SECONDS: optional(),
      /** These two are as in `verify`. */
      DNS_ADDRESS: optional(),
      DNS_DOMAIN: optional(),
      /** `host:port`, and the number of connections to open there. Only given with the setting `ingress`. */
      INGRESS: optional(),
      INGRESS_CONNECTIONS: optional(),
    },
  },
  "out-of-service": {
    roles: controlPlanes,
    parameters: {
      ACTION: required<"check" | "begin" | "end">(),
      NODE: required(),
      NODE_ADDRESS: required(),
    },
  },
  "plan-maintenance": {
    roles: everyHost,
    parameters: {
      ...packages,
      /** When to reboot the host. After `ask` it remembers until its next boot that it always has to be. */
      REBOOT: required<"needed" | "always" | "ask">(),
      /** A digest of the wanted hosts' names. A host that was asked in a call for other hosts does not count as asked. */
      ROUND: optional(),
    },
  },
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
      /** The load balancer's. */
      PORT: required(),
      ...existingEtcd,
      ...servedPorts,
    },
  },
  "verify-host": { roles: everyHost, isLong: true, parameters: duties },
  "end-maintenance": { roles: everyHost, parameters: { ROLE: required<Role>() } },
  /** Says what a host can download. A host of any role gets the scripts of a control plane for it. */
  "read-route": {
    program: "role",
    needs: ["debian-trial"],
    parameters: {
      QUESTION: required<"host" | "packages" | "http" | "images" | "apis">(),
      /** What is asked about, one a line. It may have the logins of registries. */
      ITEMS: required(),
      /** These four are as in `prepare-node`. */
      PROXY_EXCEPTIONS: required(),
      APT_SOURCE: optional(),
      APT_KEY: optional(),
      CONTAINERD_PACKAGE: optional(),
      /** apt's entries for the repositories of Kubernetes, without a mirror. */
      SOURCES: optional(),
    },
  },
  "hand-over": {
    program: "role",
    needs: ["hand-over-files", "hand-over-records"],
    parameters: {
      ...adoptee,
      ADDRESS: required(),
      ROLE: required<Role>(),
      CLUSTER_ID: required(),
      ACTION: required<
        "check" | "check-cluster" | "hold" | "mark" | "clean-cluster" | "clean-etcd" | "clean-host"
      >(),
      /** These two are as in `prepare-node`. */
      APT_SOURCE: required(),
      KUBERNETES_REPOSITORY: required(),
    },
  },
});
