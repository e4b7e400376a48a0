// The part of the plan that says which nodes a run disturbs, and in which of their steps.
//
// Each such step gets a turn. resources/kubernetes/turns.ts registers the turns, and `kubeadm-ha plan --live` previews them.
import { minor } from "semver";

import { specWithOverrides } from "../../config/facts/ownSettings";
import { isKubernetesNode, nodesOf } from "../../config/facts/topology";
import type { NodeSpec } from "../../config/schema/spec";
import type { SettingsRecord } from "../../config/settings/settingsRecord";
import { nodeLabels } from "../render/kubernetes/nodeMetadata";
import { turnRulesOf, type TurnRules } from "../render/turns/rules";
import { endpointMoveOf } from "../state/endpointMove";
import type { DisturbingStep } from "../steps/steps";
import type { Downloaders } from "./downloads";
import { namesOf } from "./members";
import type { Action, Plan } from "./plan";
import type { LiveQuestions } from "./questions";
import type { Situation } from "./situation";
import type { Unfinished } from "./unfinished";
import { updateEffects, type UpdateEffects } from "./updateEffects";
import { wantedUpdate } from "./wanted";

/** A step that disturbs a node. */
export interface PlannedTurn extends UpdateEffects {
  readonly node: string;
  readonly step: DisturbingStep;
}

/** What a run does to the nodes that run pods. */
export interface Rollout {
  readonly turns: readonly PlannedTurn[];
  /** The nodes that are restored, or get their previous settings back after a failed run. No check may block that, so they get no turn. */
  readonly repaired: readonly string[];
  /** The nodes that are drained and removed. */
  readonly leaving: readonly string[];
  /** The nodes that are gone or reinstalled. */
  readonly lost: readonly string[];
  /** The nodes that join before any node leaves. */
  readonly joining: readonly (Pick<NodeSpec, "name" | "taints"> & { readonly labels: object })[];
  /** The rules for the checks of applications: in a turn, and at the removal of a node. */
  readonly rules: Readonly<Record<"turns" | "removal", TurnRules>>;
}

/** A plan with the additional field `run`, which is not printed. `kubeadm-ha plan --live` uses that field to question the cluster. */
export interface WrittenPlan extends Plan {
  readonly run: LiveQuestions & {
    /** The name of the cluster's Pulumi component. */
    readonly component: string;
    readonly rollout: Rollout;
    /** The hosts that will download something, so that `--live` can check that they can get it. */
    readonly downloads?: Downloaders & {
      /** The downloading hosts that cannot be asked, because the preview does not know their addresses. */
      readonly unknown: readonly string[];
      /** The cluster's settings, if a program passes them as arguments, so that there is no stack file to read. */
      readonly settings?: SettingsRecord;
    };
  };
}

/**
 * The plan's actions that may restart kubelets, by the step that carries them out. `keys` is not a step: it has the actions of a change of
 * keys, which the steps `update` and `kubelet-keys` carry out. The excluded steps get their turns from the state, without actions.
 */
export type DisturbingActions = Readonly<
  Record<
    Exclude<DisturbingStep, "kubelet-keys" | "verify-kubelets" | "kubelet-rollback"> | "keys",
    readonly Action[]
  >
>;

/** Finds the turns of a run, and the nodes that it repairs, removes or adds. */
export function rolloutOf(
  situation: Situation,
  actions: DisturbingActions,
  unfinished: Unfinished,
): Rollout {
  const { wanted, erasedHosts, lost, replacedHosts, addedHosts, isRestoring } = situation;
  const { spec } = wanted;
  const nodes = nodesOf(spec);
  // A revert after a failed run counts as a repair, unless the minor version changes. In that case the user abandons a rollback, which
  // amounts to an upgrade and gets all checks.
  const isReverted = (node: NodeSpec): boolean =>
    unfinished.setBack.has(node.name) && !changesMinor(situation, node);
  const repaired = nodes.filter((node) => isRestoring || isReverted(node)).map(({ name }) => name);
  const addedNames = new Set(namesOf(addedHosts, "worker", "control-plane"));
  const repairedNames = new Set(repaired);
  return {
    turns: turnsOf(situation, actions, unfinished).filter(({ node }) => !repairedNames.has(node)),
    repaired,
    leaving: erasedHosts
      .filter(({ role, isMember }) => isKubernetesNode(role) && isMember)
      .map(({ name }) => name),
    lost: [
      ...lost.filter(({ role }) => isKubernetesNode(role)).map(({ name }) => name),
      ...namesOf(replacedHosts, "worker", "control-plane"),
    ],
    joining: nodes
      .filter(({ name }) => situation.clusterExists && addedNames.has(name))
      .map(joiningNodeOf),
    rules: { turns: turnRulesOf(spec), removal: turnRulesOf(spec, { isRemoval: true }) },
  };
}

/** The preview of the turns needs the labels and taints of a new node, to tell which pods could move there. */
function joiningNodeOf(node: NodeSpec): Rollout["joining"][number] {
  // Only a control plane node has the setting `schedulable`.
  const isDedicated = "schedulable" in node && node.schedulable === false;
  return {
    name: node.name,
    labels: {
      "kubernetes.io/hostname": node.name,
      "kubernetes.io/os": "linux",
      ...nodeLabels(node),
    },
    taints: isDedicated ? [...node.taints, controlPlaneTaint] : node.taints,
  };
}

const controlPlaneTaint = {
  key: "node-role.kubernetes.io/control-plane",
  value: "",
  effect: "NoSchedule",
} as const;

/**
 * Lists the turns in the order in which they will run.
 *
 * The plan is made before any resource exists, so it cannot read that order from the resources' dependencies. The keys of `nodesByStep`
 * repeat the order of createCluster.ts, and tests/components/plan/rollout.test.ts fails if the two differ.
 */
function turnsOf(
  situation: Situation,
  actions: DisturbingActions,
  unfinished: Unfinished,
): PlannedTurn[] {
  const { spec } = situation.wanted;
  // A new cluster gets no turns. It has no applications, and the user's commands around a turn could wait for add-ons that come later.
  // A cluster that is being taken over (`spec.adopt`) does have applications.
  if (!wasVerified(situation) && spec.adopt === undefined) return [];

  const restartedBy = (step: keyof DisturbingActions): string[] =>
    restartedKubelets(situation, actions[step]);
  const controlPlanes = runningControlPlanes(situation);
  const nodesByStep: Readonly<Record<DisturbingStep, readonly string[]>> = {
    "static-pods": restartedBy("static-pods"),
    "use-endpoint": notYetMoved(situation, restartedBy("use-endpoint")),
    "kubelet-rollback": kubeletsToRollBack(situation, unfinished),
    "intermediate-etcd": restartedBy("intermediate-etcd"),
    update: nodesToUpdate(situation, actions, unfinished),
    encrypt: [...restartedBy("encrypt"), ...adopteesToEncrypt(situation)],
    "use-load-balancer": restartedBy("use-load-balancer"),
    "kubelet-keys": nodesWithOutdatedKeys(
      situation,
      "kubelet-keys",
      controlPlanes,
      restartedBy("keys"),
    ),
    "verify-kubelets": situation.wanted.kubeadm.verifiesKubelets
      ? nodesThatNeverRan(situation, "verify-kubelets", controlPlanes)
      : [],
  };

  // A rollback that goes node by node (`in-turns`) takes the workers first. Any other run takes the control plane nodes first.
  const nodesInOrder =
    situation.rollback === "in-turns" ? [...spec.workers, ...spec.controlPlanes] : nodesOf(spec);
  return (Object.keys(nodesByStep) as DisturbingStep[]).flatMap((step) => {
    const names = new Set(nodesByStep[step]);
    return nodesInOrder
      .filter(({ name }) => names.has(name))
      .map((node) => ({ node: node.name, step, ...effectsOf(situation, node, step) }));
  });
}

/** Whether a run of this stack has passed the smoke test. If not, the cluster is new, or is being taken over. */
function wasVerified({ state }: Situation): boolean {
  return state.applied("verify") !== undefined;
}

/** The hosts that may run pods. In a takeover that includes the added hosts, which ran pods before the stack knew them. */
function runningHosts(situation: Situation): Situation["stayingHosts"] {
  const { stayingHosts, addedHosts } = situation;
  return wasVerified(situation) ? stayingHosts : [...stayingHosts, ...addedHosts];
}

function runningControlPlanes(situation: Situation): string[] {
  return namesOf(runningHosts(situation), "control-plane");
}

/** Picks the nodes on which a step has never run. */
function nodesThatNeverRan(
  { state }: Situation,
  step: DisturbingStep,
  nodes: readonly string[],
): string[] {
  return nodes.filter((name) => state.applied(`${name}-${step}`) === undefined);
}

/** Lists the nodes whose kubelets these actions restart, or may restart. */
function restartedKubelets(
  { lost, replacedHosts }: Situation,
  actions: readonly Action[],
): string[] {
  // When a dead control plane node, etcd host or load balancer is replaced, the API servers or static pods that name it may restart.
  // A turn's checks could block that repair. So during a repair, only a certain restart causes a turn, and `mayRestart` does not.
  const isRepair = [...lost, ...replacedHosts].some(({ role }) => role !== "worker");
  return actions
    .flatMap(({ restarts, mayRestart }) => (isRepair ? restarts : [...restarts, ...mayRestart]))
    .flatMap(({ host, service }) => (service === "kubelet" ? host : []));
}

/**
 * Drops the nodes that use the new endpoint already. The plan lists all nodes until a run has finished the move. Each move of the endpoint
 * has a number, which the step `use-endpoint` records as `MOVE`.
 */
function notYetMoved({ state, wanted }: Situation, nodes: readonly string[]): string[] {
  const move = String(endpointMoveOf(state, wanted.spec, wanted.isUnknown)?.count);
  return nodes.filter((name) => state.applied(`${name}-use-endpoint`)?.MOVE !== move);
}

/** Lists the control plane nodes whose kubelets are still newer than the version to which the cluster rolls back. */
function kubeletsToRollBack(situation: Situation, unfinished: Unfinished): string[] {
  const { state, wanted, rollback } = situation;
  if (rollback !== "in-turns") return [];
  const { version } = wanted.spec.kubernetes;
  return runningControlPlanes(situation).filter((name) => {
    const rolledBack = state.applied(`${name}-kubelet-rollback`);
    // A kubelet that was rolled back is done, unless the host must repeat its steps: a failed run may have upgraded the kubelet again.
    const repetitionNumber = unfinished.next.begun.repeats[name]?.toString();
    const isDone = rolledBack !== undefined && rolledBack.REPEATED === repetitionNumber;
    if (isDone) return false;
    return minor(state.applied(`${name}-update`)?.KUBERNETES_VERSION ?? version) > minor(version);
  });
}

/** Lists the nodes that the step `update` disturbs: for a change, a repetition after an unfinished run, a takeover, or new keys. */
function nodesToUpdate(
  situation: Situation,
  actions: DisturbingActions,
  unfinished: Unfinished,
): string[] {
  const { state, stayingNodeNames } = situation;
  const changes = actions.update.filter(({ kind }) => kind !== "repeat");
  const repetitions = actions.update.filter(({ kind }) => kind === "repeat");
  // The plan lists a repetition until a run finishes, even for nodes that have repeated the step already. Those nodes need no turn.
  const hasToRepeat = (name: string): boolean =>
    state.applied(`${name}-update`)?.REPEATED !== String(unfinished.next.begun.repeats[name]);
  const adoptees = wasVerified(situation)
    ? []
    : namesOf(runningHosts(situation), "control-plane", "worker");
  const restartedForKeys = actions.keys.flatMap(({ restarts }) => restarts.map(({ host }) => host));
  return [
    ...restartedKubelets(situation, changes),
    ...restartedKubelets(situation, repetitions).filter(hasToRepeat),
    ...nodesThatNeverRan(situation, "update", adoptees),
    ...nodesWithOutdatedKeys(situation, "update", stayingNodeNames, restartedForKeys),
  ];
}

/** Lists the control plane nodes that begin to encrypt Secrets during a takeover. */
function adopteesToEncrypt(situation: Situation): string[] {
  if (!situation.wanted.encryptsSecrets || wasVerified(situation)) return [];
  return nodesThatNeverRan(situation, "encrypt", runningControlPlanes(situation));
}

/**
 * Picks the nodes on which `step` has yet to follow a change of keys. The step records the stage that it has applied as `KEYS_STAGE`.
 *
 * @param restarted the nodes that the present change restarts. Any other node is only picked if it has missed an earlier, finished stage
 *   while in maintenance. No action of the plan shows that case.
 */
function nodesWithOutdatedKeys(
  { state, wanted }: Situation,
  step: DisturbingStep,
  nodes: readonly string[],
  restarted: readonly string[],
): string[] {
  const { former, next, hasEnded } = wanted.keys;
  const isChangeUnderWay = next.stage !== former.stage || !hasEnded;
  const finishedStage = isChangeUnderWay ? next.stage - 1 : next.stage;
  return nodes.filter((name) => {
    const stage = Number(state.applied(`${name}-${step}`)?.KEYS_STAGE ?? 0);
    return stage < (restarted.includes(name) ? next.stage : finishedStage);
  });
}

/** Decides how much a step disturbs a node, such as by a restart of its kubelet, or by a drain. */
function effectsOf(situation: Situation, node: NodeSpec, step: DisturbingStep): UpdateEffects {
  const { state, wanted, rollback } = situation;
  if (step === "kubelet-rollback") return { kind: "drain" };
  const lastUpdate = state.applied(`${node.name}-update`);
  if (step !== "update" || lastUpdate === undefined) return { kind: "restart" };
  // In a rollback, the step `kubelet-rollback` has drained a control plane node and downgraded its kubelet, so the version causes no second
  // drain. The parameter KUBEADM_CONFIG identifies a control plane node, because a worker's update lacks it.
  const wasRolledBack = rollback === "in-turns" && lastUpdate.KUBEADM_CONFIG !== undefined;
  if (!wasRolledBack && changesMinor(situation, node)) return { kind: "drain" };
  // Otherwise the difference between the last and the new parameters of the update decides.
  return updateEffects(lastUpdate, wantedUpdate(state, wanted, node));
}

/** Whether a node's kubelet gets another minor version, for which Kubernetes requires a drain. */
function changesMinor({ state, wanted }: Situation, node: NodeSpec): boolean {
  const { version } = specWithOverrides(wanted.spec, node).kubernetes;
  // After a run that has failed, either step may be the one that has changed the kubelet last.
  return [
    state.applied(`${node.name}-kubelet-rollback`),
    state.applied(`${node.name}-update`),
  ].some((step) => minor(step?.KUBERNETES_VERSION ?? version) !== minor(version));
}
