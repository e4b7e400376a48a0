// A turn is the time in which a node may be disturbed. `begin-turn` checks that the applications can stand it, and drains the node if
// necessary. `end-turn` returns the node to service. definition.ts explains the fields of these steps.
import { controlPlanes, turnRules, userCommands } from "./common";
import { defineSteps, optional, required } from "./definition";

/** What a turn does to its node: restart the kubelet, drain the node, drain it for its removal, or restart the pods with an old key. */
export type TurnKind = "restart" | "drain" | "remove" | "pods";

const turn = {
  /** The node whose turn it is. */
  NODE: required(),
  /** The command that has asked for the turn, such as `pulumi up`. */
  CALLER: required(),
  ...turnRules,
  /** `none` makes the steps do nothing. */
  KIND: required<TurnKind | "none">(),
};

const turnStep = {
  roles: controlPlanes,
  program: "role",
  isLong: true,
  /** No script reads this number. Each planned turn gets a new one, so that Pulumi runs both steps again. */
  runsAgainFor: { TURN_NUMBER: required() },
} as const;

/** The steps around each disturbance of a node. They run on a control plane node. */
export const turnSteps = defineSteps({
  /** Begins a node's turn: checks that the applications can do without the node, and moves the pods that must leave. */
  "begin-turn": {
    ...turnStep,
    disturbs: true,
    parameters: {
      ...turn,
      DRAIN_SECONDS: required(),
      /** `KubeletLimits` in JSON. Only given if the kubelet's limits change. */
      KUBELET: optional(),
      /** Set if the host may go down after its drain, and with it the pods of DaemonSets. */
      REBOOTS: optional<"true">(),
      // This step runs `BEFORE_NODE`, and only checks that it can parse `AFTER_NODE`.
      ...userCommands,
    },
  },
  /** Ends a node's turn: lets the node take pods again, and waits for its applications. */
  "end-turn": {
    ...turnStep,
    /** `TURN_BEGUN` says whether `begin-turn` has done anything that this step must end. */
    parameters: { ...turn, TURN_BEGUN: required<"yes" | "no">(), AFTER_NODE: optional() },
  },
  /** Predicts what turns would do to the applications, and changes nothing. `QUESTION` is a `TurnQuestion` in JSON. */
  "preview-turns": { program: "role", parameters: { ...turnRules, QUESTION: required() } },
});
