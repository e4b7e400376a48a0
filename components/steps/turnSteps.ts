/** What a turn does to its node: restart the kubelet, drain it, drain it for good, or restart the pods that have an old key. */
export type TurnKind = "restart" | "drain" | "remove" | "pods";

/** Only given if a rule does not have its default. */
export interface RulesParameter {
  /** `TurnRules` in JSON. */
  RULES?: string;
}

/** What both steps of a turn get. */
interface TurnParameters extends RulesParameter {
  HOST_NAME: string;
  /** The node whose turn it is. */
  NODE: string;
  /** `none` makes the steps do nothing. */
  KIND: TurnKind | "none";
  /** The command that has asked for the turn, such as `pulumi up`. */
  CALLER: string;
}

/** The steps around each disturbance of a node. They run on a control plane. */
export interface TurnSteps {
  "begin-turn": TurnParameters & {
    DRAIN_SECONDS: string;
    /** `KubeletLimits` in JSON, if the kubelet gets other ones. */
    KUBELET?: string;
    /** The user's commands, a line of JSON each. */
    BEFORE_NODE?: string;
    /** As in `end-turn`. This step only parses them. */
    AFTER_NODE?: string;
  };
  "end-turn": TurnParameters & {
    /** See `hasBegun`. */
    TURN_BEGUN: "yes" | "no";
    /** The user's commands, a line of JSON each. */
    AFTER_NODE?: string;
  };
  "preview-turns": RulesParameter & {
    HOST_NAME: string;
    /** `TurnQuestion` in JSON. */
    QUESTION: string;
  };
}
