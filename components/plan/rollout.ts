// Which nodes a run disturbs, and in which of their steps. The run gives each of these a turn, and `kubeadm-ha plan --live` previews them.
import { minor } from "semver";

import { specOfHost } from "../../config/facts/ownSettings";
import { nodesOf } from "../../config/facts/topology";
import type { NodeSpec } from "../../config/schema/spec";
import type { SettingsRecord } from "../../config/settings/settingsRecord";
import { nodeLabels } from "../render/kubernetes/nodeMetadata";
import { rulesOf, type TurnRules } from "../render/turns/rules";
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
  /** The nodes that are restored, or set back after a failed run. No gate blocks that, so they get no turn. */
  readonly repaired: readonly string[];
  /** The nodes that are drained and removed. */
  readonly leaving: readonly string[];
  /** The nodes that are gone or reinstalled. */
  readonly lost: readonly string[];
  /** The nodes that join before any node leaves. */
  readonly joining: readonly (Pick<NodeSpec, "name" | "taints"> & { readonly labels: object })[];
  readonly rules: Readonly<Record<"turns" | "removal", TurnRules>>;
}

/** A plan with what `kubeadm-ha plan --live` needs to ask its cluster. That part is not printed. */
export interface WrittenPlan extends Plan {
  readonly run: LiveQuestions & {
    readonly component: string;
    readonly rollout: Rollout;
    readonly downloads?: Downloaders & {
      /** The hosts among them that cannot be asked, because the preview does not know their addresses. */
      readonly unknown: readonly string[];
      /** Only if a program passes the settings as arguments. */
      readonly settings?: SettingsRecord;
    };
  };
}

/** The actions of a plan that restart kubelets, under the step that does so. Those of `keys` concern two steps. */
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
  const { wanted, erased, lost, replaced, added, isRestoring } = situation;
  const { spec } = wanted;
  const nodes = nodesOf(spec);
  // A rollback that is given up is an upgrade again, with all its gates.
  const isSetBack = (node: NodeSpec): boolean =>
    unfinished.setBack.has(node.name) && !changesMinor(situation, node);
  const repaired = nodes.filter((node) => isRestoring || isSetBack(node)).map(({ name }) => name);
  const isNode = ({ role }: { role: string }): boolean => /^(worker|control-plane)$/.test(role);
  const joining = new Set(namesOf(added, "worker", "control-plane"));
  const isDedicated = (node: NodeSpec): boolean =>
    "schedulable" in node && node.schedulable === false;
  const skipped = new Set(repaired);
  return {
    turns: turnsOf(situation, actions, unfinished).filter(({ node }) => !skipped.has(node)),
    repaired,
    leaving: erased.filter((host) => isNode(host) && host.isMember).map(({ name }) => name),
    lost: [
      ...lost.filter(isNode).map(({ name }) => name),
      ...namesOf(replaced, "worker", "control-plane"),
    ],
    joining: nodes
      .filter(({ name }) => situation.exists && joining.has(name))
      .map((node) => ({
        name: node.name,
        labels: {
          "kubernetes.io/hostname": node.name,
          "kubernetes.io/os": "linux",
          ...nodeLabels(node),
        },
        taints: isDedicated(node) ? [...node.taints, controlPlaneTaint] : node.taints,
      })),
    rules: { turns: rulesOf(spec), removal: rulesOf(spec, true) },
  };
}

const controlPlaneTaint = {
  key: "node-role.kubernetes.io/control-plane",
  value: "",
  effect: "NoSchedule",
} as const;

function turnsOf(
  situation: Situation,
  actions: DisturbingActions,
  unfinished: Unfinished,
): PlannedTurn[] {
  const { state, wanted, kept, added, nodes, lost, replaced } = situation;
  // A new cluster has no applications, and the user's commands could wait for add-ons that come later.
  const isVerified = state.applied("verify") !== undefined;
  if (!isVerified && wanted.spec.adopt === undefined) return [];
  // The API servers or the static pods restart for the replacement of a dead host that they name, which is a repair.
  const isRepair = [...lost, ...replaced].some(({ role }) => role !== "worker");
  const kubeletsIn = (all: readonly Action[]): string[] =>
    all
      .flatMap(({ restarts, mayRestart }) => (isRepair ? restarts : [...restarts, ...mayRestart]))
      .flatMap(({ host, service }) => (service === "kubelet" ? host : []));
  // The nodes of a cluster that is taken over run pods before the stack has any step of theirs.
  const running = isVerified ? kept : [...kept, ...added];
  const planes = namesOf(running, "control-plane");
  const adoptees = isVerified ? [] : namesOf(running, "control-plane", "worker");
  const lacks =
    (step: DisturbingStep) =>
    (name: string): boolean =>
      state.applied(`${name}-${step}`) === undefined;
  const { former, next, hasEnded } = wanted.keys;
  const reached = next.stage === former.stage && hasEnded ? next.stage : next.stage - 1;
  // A node that returns from maintenance may have missed a change of keys, which is then in no action.
  const rekeyed = (step: DisturbingStep, all: readonly string[], due: string[]): string[] =>
    all.filter((name) => {
      const stage = Number(state.applied(`${name}-${step}`)?.KEYS_STAGE ?? 0);
      return stage < (due.includes(name) ? next.stage : reached);
    });
  const restartedForKeys = actions.keys.flatMap(({ restarts }) => restarts.map(({ host }) => host));
  // A repetition stays in the plan until a run ends, also for the nodes that have had it.
  const isRepetition = ({ kind }: Action): boolean => kind === "repeat";
  const hasToRepeat = (name: string): boolean =>
    state.applied(`${name}-update`)?.REPEATED !== String(unfinished.next.begun.repeats[name]);
  // So does a move of the endpoint.
  const move = String(endpointMoveOf(state, wanted.spec, wanted.isUnknown)?.count);
  const hasToMove = (name: string): boolean => state.applied(`${name}-use-endpoint`)?.MOVE !== move;
  const isInTurns = situation.rollback === "in-turns";
  const hasNewerKubelet = (name: string): boolean => {
    const { version } = wanted.spec.kubernetes;
    const back = state.applied(`${name}-kubelet-rollback`);
    // An upgrade that has failed may lie between that step and this run.
    if (back && back.REPEATED === unfinished.next.begun.repeats[name]?.toString()) return false;
    return minor(state.applied(`${name}-update`)?.KUBERNETES_VERSION ?? version) > minor(version);
  };
  const disturbed: Readonly<Record<DisturbingStep, readonly string[]>> = {
    "static-pods": kubeletsIn(actions["static-pods"]),
    "use-endpoint": kubeletsIn(actions["use-endpoint"]).filter(hasToMove),
    "kubelet-rollback": isInTurns ? planes.filter(hasNewerKubelet) : [],
    "intermediate-etcd": kubeletsIn(actions["intermediate-etcd"]),
    update: [
      ...kubeletsIn(actions.update.filter((action) => !isRepetition(action))),
      ...kubeletsIn(actions.update.filter(isRepetition)).filter(hasToRepeat),
      ...adoptees.filter(lacks("update")),
      ...rekeyed("update", nodes, restartedForKeys),
    ],
    encrypt: [
      ...kubeletsIn(actions.encrypt),
      ...(wanted.encryptsSecrets && !isVerified ? planes.filter(lacks("encrypt")) : []),
    ],
    "use-load-balancer": kubeletsIn(actions["use-load-balancer"]),
    "kubelet-keys": rekeyed("kubelet-keys", planes, kubeletsIn(actions.keys)),
    "verify-kubelets": wanted.kubeadm.verifiesKubelets
      ? planes.filter(lacks("verify-kubelets"))
      : [],
  };
  const { workers, controlPlanes } = wanted.spec;
  const ordered = isInTurns ? [...workers, ...controlPlanes] : nodesOf(wanted.spec);
  // The keys are in the order of a run.
  return (Object.keys(disturbed) as DisturbingStep[]).flatMap((step) => {
    const names = new Set(disturbed[step]);
    return ordered
      .filter(({ name }) => names.has(name))
      .map((node) => ({ node: node.name, step, ...effectsOf(situation, node, step) }));
  });
}

function effectsOf(situation: Situation, node: NodeSpec, step: DisturbingStep): UpdateEffects {
  const { state, wanted, rollback } = situation;
  if (step === "kubelet-rollback") return { kind: "drain" };
  const lastUpdate = state.applied(`${node.name}-update`);
  if (step !== "update" || lastUpdate === undefined) return { kind: "restart" };
  const isKubeletBack = rollback === "in-turns" && lastUpdate.KUBEADM_CONFIG !== undefined;
  if (!isKubeletBack && changesMinor(situation, node)) return { kind: "drain" };
  return updateEffects(lastUpdate, wantedUpdate(state, wanted, node));
}

/** Whether a node's kubelet gets another minor version, for which Kubernetes requires a drain. */
function changesMinor({ state, wanted }: Situation, node: NodeSpec): boolean {
  const { version } = specOfHost(wanted.spec, node).kubernetes;
  // After a run that has failed, either step may be the one that has changed the kubelet last.
  return [
    state.applied(`${node.name}-kubelet-rollback`),
    state.applied(`${node.name}-update`),
  ].some((step) => minor(step?.KUBERNETES_VERSION ?? version) !== minor(version));
}
