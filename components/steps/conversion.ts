// Defines the steps of `kubeadm-ha convert`, which changes a cluster such as kubespray's so that a stack can take it over. A step is a
// script that runs on a host, and `parameters` are the script's variables. definition.ts explains the other fields.
import type { Role } from "../../config/facts/topology";
import { turnRules } from "./common";
import { defineSteps, required } from "./definition";

/** The cluster's `certificatesDir`; empty if that is kubeadm's usual directory. */
const keysDirectory = { KEYS_FOLDER: required() };

/** The parameters of the steps before and after a node is disturbed (its turn). Both steps run on a control plane node. */
const turn = {
  NODE: required(),
  KIND: required<"drain" | "restart">(),
  /** The addresses of the API servers that must serve, separated by spaces. */
  API_SERVERS: required(),
  ...turnRules,
};

/** These nodes have no installed scripts, so each step is sent together with this set of shared scripts. */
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
      CONTAINERD_PACKAGE: required(),
      /** The version of the node's kubelet. */
      KUBERNETES_VERSION: required(),
      KUBERNETES_REPOSITORY: required(),
    },
  },
  /** Takes a node out of service before it is converted, if the other API servers are ready. */
  "begin-conversion-turn": {
    program,
    isLong: true,
    parameters: { ...turn, DRAIN_SECONDS: required() },
  },
  /** Installs the staged packages and files on a drained node, and restarts its services. */
  "convert-node": { program, isLong: true, parameters: {} },
  /** Puts a converted node back into service, once that node and all API servers are ready. */
  "end-conversion-turn": { program, isLong: true, parameters: turn },
  /** Moves a node from a proxy on localhost, or from another address, to the new API endpoint. */
  "convert-endpoint": {
    program,
    parameters: {
      ROLE: required<Role>(),
      ADDRESS: required(),
      /** `host:port`. */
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
      /** `host:port`; empty if the endpoint stays. */
      ENDPOINT: required(),
      /** Whether Calico's ConfigMap gets the endpoint. */
      MOVES_CALICO: required<"yes" | "no">(),
    },
  },
});
