// Defines the steps that move a running cluster to another API endpoint. A step is a script that runs on a host, and `parameters` are the
// script's variables. No script reads a value in `runsAgainFor`: its change only makes Pulumi run the step again, and later runs can read
// it from the state. definition.ts explains the other fields.
import { afterRestore, controlPlanes, nodes } from "./common";
import { defineSteps, optional, required } from "./definition";

/** The number of moves so far, which makes the steps run again for each move. */
const move = { MOVE: required() };

const moveNode = {
  roles: nodes,
  parameters: {
    CLUSTER_ID: required(),
    ROLE: required<"control-plane" | "worker">(),
    ADDRESS: required(),
    /** The new endpoint, `host:port`. */
    ENDPOINT: required(),
  },
  runsAgainFor: move,
};

/** The steps of a move, in the order in which they run. */
export const endpointSteps = defineSteps({
  /** Gives an API server a certificate for both endpoints. `MOVED_FROM` keeps the previous endpoint for later runs. */
  "certify-endpoint": {
    roles: controlPlanes,
    parameters: {
      CLUSTER_ID: required(),
      ADDRESS: required(),
      /** The next two parameters are as in `update-control-plane`. */
      KUBEADM_CONFIG: required(),
      CERTIFICATE_NAMES: required(),
    },
    runsAgainFor: { ENDPOINT: required(), ...move, MOVED_FROM: required() },
  },
  /** Checks that a node reaches the cluster at the new endpoint. No node moves before all have passed. */
  "reach-endpoint": moveNode,
  /** Points a node's kubeconfigs at the new endpoint, and restarts the components that use them. */
  "use-endpoint": { ...moveNode, turns: ["use-endpoint"] },
  /** Writes the new endpoint into the ConfigMaps from which joining nodes and kube-proxy take it. */
  "publish-endpoint": {
    roles: controlPlanes,
    parameters: { CLUSTER_ID: required(), ENDPOINT: required() },
    runsAgainFor: { ...move, ...afterRestore },
  },
  /** Waits for the new pods of kube-proxy and the pod network, and warns of what still points to the former endpoint. */
  "leave-endpoint": {
    roles: controlPlanes,
    isLong: true,
    parameters: {
      ENDPOINT: required(),
      /** `host:port`. */
      FORMER_ENDPOINT: required(),
      /** A regular expression that finds the former endpoint in a text; empty if only the load balancers have moved. */
      FORMER_PATTERN: required(),
      /** The addresses at which only the former load balancers answer, separated by spaces. */
      FORMER_ADDRESSES: required(),
    },
    /** `KEPT` tells the next plan that the stack file still had `formerLoadBalancer`. `CHECKED` is the output of `check-members`. */
    runsAgainFor: { ...move, KEPT: optional<"yes">(), CHECKED: required(), ...afterRestore },
  },
});
