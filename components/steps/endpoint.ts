// Defines the steps that move a running cluster to another API endpoint. A step is a script that runs on a host; definition.ts explains
// the fields.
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
  "reach-endpoint": moveNode,
  "use-endpoint": { ...moveNode, turns: ["use-endpoint"] },
  "publish-endpoint": {
    roles: controlPlanes,
    parameters: { CLUSTER_ID: required(), ENDPOINT: required() },
    runsAgainFor: { ...move, ...afterRestore },
  },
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
    runsAgainFor: { ...move, KEPT: optional<"yes">(), CHECKED: required(), ...afterRestore },
  },
});
