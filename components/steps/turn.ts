// Defines the steps around a node's turn.
import { controlPlanes, turnRules, userCommands } from "./common";
import { defineSteps, optional, required } from "./definition";

/**
 * What a turn does to its node:
 *
 * - `restart`: the kubelet restarts, without a drain.
 * - `drain`: the node is drained, and returns to service afterwards.
 * - `remove`: the node is drained, and then leaves the cluster.
 * - `pods`: the pods that depend on an old key restart, during a rotation of the cluster's keys.
 */
export type TurnKind = "restart" | "drain" | "remove" | "pods";

/** The parameters that `begin-turn` and `end-turn` share. */
const turn = {
  /** The node whose turn it is. */
  NODE: required(),
  /** The command that has asked for the turn, such as `pulumi up`. */
  CALLER: required(),
  ...turnRules,
  /** With `none`, both steps do nothing. */
  KIND: required<TurnKind | "none">(),
};

/** What `begin-turn` and `end-turn` have in common: they run on a control plane node, need no installed scripts, and may take an hour. */
const turnStep = {
  roles: controlPlanes,
  program: "command",
  isLong: true,
  /** Each planned turn gets a new number, so that Pulumi runs both steps again. */
  runsAgainFor: { TURN_NUMBER: required() },
} as const;

/** The steps that begin, end and predict turns. */
export const turnSteps = defineSteps({
  /** Begins a node's turn: checks that the applications can do without the node, and moves the pods that must leave. */
  "begin-turn": {
    ...turnStep,
    disturbs: true,
    parameters: {
      ...turn,
      /** The time limit for draining the node. */
      DRAIN_SECONDS: required(),
      /** The kubelet's new limits for pods, such as `maxPods`, in JSON (`KubeletLimits`). Only given if the turn changes them. */
      KUBELET: optional(),
      /** Set if the host may reboot after its drain. That also stops the pods of DaemonSets, which a drain leaves running. */
      REBOOTS: optional<"true">(),
      // This step runs BEFORE_NODE, and only checks that AFTER_NODE is valid.
      ...userCommands,
    },
  },
  /** Ends a node's turn: lets the node take pods again, and waits for its applications. */
  "end-turn": {
    ...turnStep,
    /** `TURN_BEGUN` is `no` if `begin-turn` has left the node alone. `AFTER_NODE` has the user's commands for after the turn. */
    parameters: { ...turn, TURN_BEGUN: required<"yes" | "no">(), AFTER_NODE: optional() },
  },
  /** Predicts what turns would do to the applications, and changes nothing. `QUESTION` lists the planned turns in JSON (`TurnQuestion`). */
  "preview-turns": { program: "command", parameters: { ...turnRules, QUESTION: required() } },
});
