// Defines the steps that move a running cluster to another API endpoint.
import { afterRestore, controlPlanes, nodes } from "./common";
import { defineSteps, optional, required } from "./definition";

/** The number of moves so far, which makes the steps run again for each move. */
const move = { MOVE: required() };

/** What `reach-endpoint` and `use-endpoint` share. */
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
      /** kubeadm's complete configuration for this host. */
      KUBEADM_CONFIG: required(),
      /** The names and addresses that the certificate must have, separated by spaces. */
      CERTIFICATE_NAMES: required(),
    },
    runsAgainFor: { ENDPOINT: required(), ...move, MOVED_FROM: required() },
  },
  /** Checks that a node reaches the cluster at the new endpoint. No node moves before all have passed. */
  "reach-endpoint": moveNode,
  /** Points a node's kubeconfigs at the new endpoint, and restarts what uses them. That includes the kubelet, so it runs in a turn. */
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
      /** The endpoint that the cluster has left, `host:port`. */
      FORMER_ENDPOINT: required(),
      /** A regular expression that finds the former endpoint in a text; empty if only the load balancers have moved. */
      FORMER_PATTERN: required(),
      /** The addresses at which only the former load balancers answer, separated by spaces. */
      FORMER_ADDRESSES: required(),
    },
    /**
     * `KEPT` tells the next plan that the stack file still had the setting `formerLoadBalancer`. `CHECKED` is the output of the step
     * `check-members`, and changes whenever that step runs.
     */
    runsAgainFor: { ...move, KEPT: optional<"yes">(), CHECKED: required(), ...afterRestore },
  },
});
