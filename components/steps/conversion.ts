// Defines the steps of `kubeadm-ha convert`. That command brings a cluster that another tool has built, such as kubespray, into kubeadm's
// usual layout, so that a stack can take it over.
import type { Role } from "../../config/facts/topology";
import { turnRules } from "./common";
import { defineSteps, required } from "./definition";

/** The directory in which the cluster has its keys now (kubeadm's `certificatesDir`); empty if that is /etc/kubernetes/pki already. */
const keysDirectory = { KEYS_FOLDER: required() };

/** The parameters of the two steps that begin and end a node's turn. Both steps run on a control plane node. */
const turn = {
  /** The node whose turn it is. */
  NODE: required(),
  /** Whether the node is drained, or its services only restart. */
  KIND: required<"drain" | "restart">(),
  /** The addresses of the API servers that must be ready, separated by spaces. */
  API_SERVERS: required(),
  ...turnRules,
};

/** The steps are sent with their scripts, because these nodes have none of ours. */
const program = "conversion";

/** The steps of `kubeadm-ha convert`, for nodes that no stack has yet. */
export const conversionSteps = defineSteps({
  /** Prints what has to be converted on a node, and what stands in the way. */
  "read-layout": { program, parameters: keysDirectory },
  /** Downloads the packages and prepares the files for `convert-node`, and leaves the node's services as they are. */
  "stage-conversion": {
    program,
    isLong: true,
    parameters: {
      ...keysDirectory,
      /** The apt package of containerd to install: `containerd` or `containerd.io`. */
      CONTAINERD_PACKAGE: required(),
      /** The version of the node's kubelet. */
      KUBERNETES_VERSION: required(),
      /** The URL of the apt repository with Kubernetes' packages. */
      KUBERNETES_REPOSITORY: required(),
    },
  },
  /** Takes a node out of service before it is converted, if the other API servers are ready. `DRAIN_SECONDS` limits the drain. */
  "begin-conversion-turn": {
    program,
    isLong: true,
    parameters: { ...turn, DRAIN_SECONDS: required() },
  },
  /** Installs the staged packages and files on a drained node, and restarts its services. */
  "convert-node": { program, isLong: true, parameters: {} },
  /** Puts a converted node back into service, once that node and all API servers are ready. */
  "end-conversion-turn": { program, isLong: true, parameters: turn },
  /** Points a node at the new API endpoint. Until then it reaches the API through another address, such as a proxy on localhost. */
  "convert-endpoint": {
    program,
    parameters: {
      ROLE: required<Role>(),
      ADDRESS: required(),
      /** The new endpoint, as `host:port`. */
      ENDPOINT: required(),
      /** `check` tests the endpoint, `certify` adds it to the API server's certificate, and `use` moves the node to it. */
      STAGE: required<"check" | "certify" | "use">(),
    },
  },
  /** Writes the keys' new directory and the new endpoint into the cluster's ConfigMaps. */
  "convert-records": {
    program,
    isLong: true,
    parameters: {
      ...keysDirectory,
      /** The new endpoint, as `host:port`; empty if the endpoint does not change. */
      ENDPOINT: required(),
      /** Whether Calico has the API's address in a ConfigMap of its own, which must get the new endpoint too. */
      MOVES_CALICO: required<"yes" | "no">(),
    },
  },
});
