// Defines the steps of `kubeadm-ha convert`, which changes a cluster such as kubespray's so that a stack can take it over. A step is a
// script that runs on a host; definition.ts explains the fields.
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

const program = "conversion";

/** The steps of `kubeadm-ha convert`, for nodes that no stack has yet. */
export const conversionSteps = defineSteps({
  "read-layout": { program, parameters: keysDirectory },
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
  "begin-conversion-turn": {
    program,
    isLong: true,
    parameters: { ...turn, DRAIN_SECONDS: required() },
  },
  "convert-node": { program, isLong: true, parameters: {} },
  "end-conversion-turn": { program, isLong: true, parameters: turn },
  "convert-endpoint": {
    program,
    parameters: {
      ROLE: required<Role>(),
      ADDRESS: required(),
      /** `host:port`. */
      ENDPOINT: required(),
      STAGE: required<"check" | "certify" | "use">(),
    },
  },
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
