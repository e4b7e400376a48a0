// The part of the plan that says which nodes a run disturbs, and in which of their steps.
//
// Each such step gets a turn: the time in which one node is out of service, with checks of its applications before and after it.
// resources/kubernetes/turns.ts registers the turns, and `kubeadm-ha plan --live` previews them.
//
// `state.applied("w1-update")` returns the parameters of that step's last success. After a run that did not finish, a host may have to
// repeat its steps. It then gets a new number in `repeats`, which each step records as `REPEATED` when it has run again.
import { minor } from "semver";

import { specWithOverrides } from "../../config/facts/ownSettings";
import { nodesOf } from "../../config/facts/topology";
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

/** A plan with what `kubeadm-ha plan --live` needs to ask its cluster. That part is not printed. */
export interface WrittenPlan extends Plan {
  readonly run: LiveQuestions & {
    readonly component: string;
    readonly rollout: Rollout;
    readonly downloads?: Downloaders & {
      /** The downloading hosts that cannot be asked, because the preview does not know their addresses. */
      readonly unknown: readonly string[];
      /** The cluster's settings, if a program passes them as arguments, so that there is no stack file to read. */
      readonly settings?: SettingsRecord;
    };
  };
}

/** The plan's actions that may restart kubelets, by step. The actions of `keys` concern two steps: `update` and `kubelet-keys`. */
export type DisturbingActions = Readonly<
  Record<
    Exclude<DisturbingStep, "kubelet-keys" | "verify-kubelets" | "kubelet-rollback"> | "keys",
    readonly Action[]
  >
>;

/** Finds the turns of a run. */
export function rolloutOf(
  situation: Situation,
  actions: DisturbingActions,
  unfinished: Unfinished,
): Rollout {
  const { wanted, erasedHosts, lost, replacedHosts, addedHosts, isRestoring } = situation;
  const { spec } = wanted;
  const nodes = nodesOf(spec);
  // `setBack` has the hosts whose settings the user has reverted after a failed run. A revert that changes the minor version does not count
  // as a repair: it gives a rollback up, so it is an upgrade and gets all checks.
  const isReverted = (node: NodeSpec): boolean =>
    unfinished.setBack.has(node.name) && !changesMinor(situation, node);
  const repaired = nodes.filter((node) => isRestoring || isReverted(node)).map(({ name }) => name);
  const isNode = ({ role }: { role: string }): boolean =>
    role === "worker" || role === "control-plane";
  const addedNames = new Set(namesOf(addedHosts, "worker", "control-plane"));
  const repairedNames = new Set(repaired);
  return {
    turns: turnsOf(situation, actions, unfinished).filter(({ node }) => !repairedNames.has(node)),
    repaired,
    leaving: erasedHosts.filter((host) => isNode(host) && host.isMember).map(({ name }) => name),
    lost: [
      ...lost.filter(isNode).map(({ name }) => name),
      ...namesOf(replacedHosts, "worker", "control-plane"),
    ],
    joining: nodes
      .filter(({ name }) => situation.clusterExists && addedNames.has(name))
      .map(joiningNodeOf),
    // `true` selects the rules for a removal.
    rules: { turns: turnRulesOf(spec), removal: turnRulesOf(spec, true) },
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
  // A new cluster has no applications, and the user's commands could wait for add-ons that come later.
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

  // A rollback of a working cluster (`in-turns`) takes the workers first. Any other run takes the control plane nodes first.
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
  // When a dead control plane node, etcd host or load balancer is replaced, the API servers or static pods that name it may restart. No
  // turn must block such a repair, so only the certain restarts count then.
  const isRepair = [...lost, ...replacedHosts].some(({ role }) => role !== "worker");
  return actions
    .flatMap(({ restarts, mayRestart }) => (isRepair ? restarts : [...restarts, ...mayRestart]))
    .flatMap(({ host, service }) => (service === "kubelet" ? host : []));
}

/** A move of the endpoint stays in the plan until a run ends, so the nodes that have moved already are left out here. */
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
    // A kubelet that was rolled back is done, unless the step must be repeated because an upgrade may have failed since.
    const repetition = unfinished.next.begun.repeats[name]?.toString();
    const isDone = rolledBack !== undefined && rolledBack.REPEATED === repetition;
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
  // A repetition stays in the plan until a run ends, also for the nodes that have had it.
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
 * Picks the nodes whose step has yet to follow a change of keys. Each change has a number, its stage, which the step records.
 *
 * @param restarted the nodes that the present change restarts. Other nodes only count if they have missed an earlier stage in maintenance,
 *   which no action of the plan shows.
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
  // In a rollback, a control plane node's kubelet has gone back in `kubelet-rollback`. Only such nodes have the parameter KUBEADM_CONFIG.
  const isKubeletBack = rollback === "in-turns" && lastUpdate.KUBEADM_CONFIG !== undefined;
  if (!isKubeletBack && changesMinor(situation, node)) return { kind: "drain" };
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
