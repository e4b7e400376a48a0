// Defines the steps that list local volumes and move them between nodes. A step is a script that runs on a host, and `parameters` are the
// script's variables. definition.ts explains the other fields.
import { controlPlanes, turnRules } from "./common";
import { defineSteps, optional, required } from "./definition";

/** What the step `volume-directories` does on a node. Its script explains each action. */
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
  /** The part that talks to the Kubernetes API. Each action is a function `claims_ACTION` in the step's script. */
  "volume-claims": {
    roles: controlPlanes,
    isLong: true,
    disturbs: true,
    parameters: {
      ACTION: required<
        "list" | "judge" | "record" | "stop" | "bind" | "restart" | "await" | "forget"
      >(),
      /** The action's argument in JSON. */
      REQUEST: required(),
      DRAIN_SECONDS: required(),
      ...turnRules,
    },
  },
  /** The part that works on a node's directories. With `stream`, a volume's data can follow the script on standard input. */
  "volume-directories": {
    program: "stream",
    needs: ["lib", "wait", "words", "lock", "flush", "local-volumes", "volume-archive"],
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
