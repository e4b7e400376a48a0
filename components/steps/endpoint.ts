import { afterRestore, controlPlanes, nodes } from "./common";
import { defineSteps, optional, required } from "./definition";

/** See `EndpointMove.count`. */
const move = { MOVE: required() };

const moveNode = {
  roles: nodes,
  parameters: {
    CLUSTER_ID: required(),
    ROLE: required<"control-plane" | "worker">(),
    ADDRESS: required(),
    /** The new one, `host:port`. */
    ENDPOINT: required(),
  },
  runsAgainFor: move,
};

/** The move of a running cluster to another endpoint. */
export const endpointSteps = defineSteps({
  "certify-endpoint": {
    roles: controlPlanes,
    parameters: {
      CLUSTER_ID: required(),
      ADDRESS: required(),
      /** This and the next one: as for `update-control-plane`. */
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
      /** See `mentionPattern`; empty if only the load balancers have moved. */
      FORMER_PATTERN: required(),
      /** The addresses at which only the former load balancers answer, separated by spaces. */
      FORMER_ADDRESSES: required(),
    },
    runsAgainFor: { ...move, KEPT: optional<"yes">(), CHECKED: required(), ...afterRestore },
  },
});
