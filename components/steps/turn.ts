import { controlPlanes, turnRules, userCommands } from "./common";
import { defineSteps, optional, required } from "./definition";

/** What a turn does to its node: restart the kubelet, drain it, drain it for good, or restart the pods that have an old key. */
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
  runsAgainFor: { TURN_NUMBER: required() },
} as const;

/** The steps around each disturbance of a node. They run on a control plane. */
export const turnSteps = defineSteps({
  "begin-turn": {
    ...turnStep,
    disturbs: true,
    parameters: {
      ...turn,
      DRAIN_SECONDS: required(),
      /** `KubeletLimits` in JSON, if the kubelet gets other ones. */
      KUBELET: optional(),
      /** Set if the host may go down after its drain, and with it the pods of DaemonSets. */
      REBOOTS: optional<"true">(),
      // This step only parses the commands for the end.
      ...userCommands,
    },
  },
  "end-turn": {
    ...turnStep,
    /** For `TURN_BEGUN`, see `hasBegun`. */
    parameters: { ...turn, TURN_BEGUN: required<"yes" | "no">(), AFTER_NODE: optional() },
  },
  /** `QUESTION` is a `TurnQuestion` in JSON. */
  "preview-turns": { program: "role", parameters: { ...turnRules, QUESTION: required() } },
});
