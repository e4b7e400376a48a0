// Defines the steps that list local volumes and move them between nodes.
import { controlPlanes, turnRules } from "./common";
import { defineSteps, optional, required } from "./definition";

/** What the step `volume-directories` does on a node. volume-directories.sh explains each action, and their order in a move. */
export type DirectoryAction =
  | "look"
  | "measure"
  | "put-aside"
  | "send"
  | "receive"
  | "digest-source"
  | "digest-copy"
  | "approve"
  | "hand-over"
  | "activate"
  | "put-back"
  | "drop-copy"
  | "drop-source";

/** The steps of `kubeadm-ha volumes`. */
export const volumeSteps = defineSteps({
  /** Works through the Kubernetes API, on PersistentVolumeClaims ("claims") and their pods. The script has a function `claims_ACTION`. */
  "volume-claims": {
    roles: controlPlanes,
    isLong: true,
    disturbs: true,
    parameters: {
      /**
       * `list` prints the claims and volumes. A move calls the other actions in the order below. `judge` reports what the move would
       * do to applications, `record` stores the move in a ConfigMap, and `forget` deletes that. volume-claims.sh explains the rest.
       */
      ACTION: required<
        "list" | "judge" | "record" | "stop" | "bind" | "restart" | "await" | "forget"
      >(),
      /** The action's argument in JSON. */
      REQUEST: required(),
      /** The time limit for the evictions, from `kubernetes.rollout.drainSeconds`. */
      DRAIN_SECONDS: required(),
      ...turnRules,
    },
  },
  /** Works on the volumes' directories on one node. */
  "volume-directories": {
    program: "stream",
    disturbs: true,
    parameters: {
      ACTION: required<DirectoryAction>(),
      /** The path of each volume on this node, one per line. */
      PATHS: required(),
      /** The node to which the volumes move. */
      TARGET: optional(),
    },
  },
});
