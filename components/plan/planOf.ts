// Assembles the plan: what a run will do, what it warns of, and why it may be refused. The Pulumi program calls `planOf` before it
// registers any step. The lines come from actions/, and the refusals from refusals/.
import type { Objection } from "../../config/common/failure";
import { heldPoolsOf } from "../../config/facts/pools";
import type { StackState } from "../state/state";
import { addonsPart, clusterPart } from "../steps/repeats";
import { addonActions } from "./actions/addons";
import { applicationActions, portWarnings } from "./actions/applications";
import { certificateActions } from "./actions/certificates";
import { chartWarnings, hookActions } from "./actions/charts";
import { failoverActions, failoverWarnings, serverMoveActions } from "./actions/failover";
import { firewallActions, firewallWarnings } from "./actions/firewall";
import {
  foundationActions,
  intermediateEtcdActions,
  preparationActions,
} from "./actions/foundation";
import { hostActions, servicesOf } from "./actions/hosts";
import { inClusterActions } from "./actions/inCluster";
import { keyActions } from "./actions/keys";
import { nodeNeedActions } from "./actions/nodeNeeds";
import { nodeActions } from "./actions/nodes";
import { restoreActions } from "./actions/restore";
import { staticPodActions } from "./actions/staticPods";
import { downloadersOf, type Downloaders } from "./downloads";
import { endpointActions, endpointRefusals, endpointWarnings } from "./endpoint";
import { ingressMoveOf, ingressRefusals, type IngressMove } from "./ingressMove";
import { lossesOf } from "./losses";
import { action, withActions, type Action, type Plan } from "./plan";
import { liveQuestions, type LiveQuestions } from "./questions";
import { encryptionWarnings, fixedSettingRefusals, parentRefusals } from "./refusals/fixedSettings";
import { keyRefusals } from "./refusals/keys";
import { kubeletRefusals } from "./refusals/kubelets";
import { memberRefusals } from "./refusals/members";
import { providerRefusals } from "./refusals/providers";
import { restoreRefusals } from "./refusals/restore";
import { rollbackRefusals } from "./refusals/rollback";
import { versionRefusals } from "./refusals/versions";
import { rolloutOf, type DisturbingActions, type Rollout } from "./rollout";
import { situationOf, type Situation } from "./situation";
import type { Unfinished } from "./unfinished";
import type { Wanted } from "./wanted";
import {
  agingWarnings,
  emergencyWarnings,
  expiringAuthorities,
  finishedSections,
  lostRunRecords,
  overwrittenEntries,
  removedInMaintenance,
  untestedNetwork,
} from "./warnings";
import { formatList } from "./words";

/** The checks that can refuse a change of an existing cluster. */
const refusalSources = [
  fixedSettingRefusals,
  endpointRefusals,
  rollbackRefusals,
  versionRefusals,
  kubeletRefusals,
  memberRefusals,
  restoreRefusals,
  keyRefusals,
  providerRefusals,
  ingressRefusals,
];

const warningSources = [
  encryptionWarnings,
  endpointWarnings,
  removedInMaintenance,
  overwrittenEntries,
  finishedSections,
  lostRunRecords,
  emergencyWarnings,
  chartWarnings,
  portWarnings,
  firewallWarnings,
  failoverWarnings,
  expiringAuthorities,
  agingWarnings,
  untestedNetwork,
];

/**
 * Compares what the stack has with what the stack file asks for. It reads nothing but its arguments.
 *
 * @returns `plan`, which the user sees, `rollout`, which has the nodes' turns, and `ingressMove`. The other two are for
 *   `kubeadm-ha plan --live`: `downloaders` are the hosts that download something, and `questions` are what to ask the running cluster.
 */
export function planOf(
  state: StackState,
  wanted: Wanted,
  unfinished: Unfinished,
): {
  readonly plan: Plan;
  readonly rollout: Rollout;
  readonly ingressMove: IngressMove | undefined;
  readonly downloaders: Downloaders | undefined;
  readonly questions: LiveQuestions;
} {
  const situation = situationOf(state, wanted);
  const { actions, disturbing, appliesAddons } = actionsOf(situation, unfinished);
  const heldPools = heldPoolsOf(wanted.spec);
  const losses = lossesOf(situation);
  const plan = {
    cluster: wanted.spec.name,
    ...withActions(actions.map((planned) => withUnsureRestarts(planned, unfinished))),
    ...(heldPools.length > 0 && { behind: heldPools }),
    ...(losses.length > 0 && { losses }),
    warnings: warningSources.flatMap((warn) => warn(situation)),
    refusals: refusalsOf(situation),
  };
  const rollout = rolloutOf(situation, disturbing, unfinished);
  const drains = rollout.turns.some(({ kind }) => kind === "drain");
  const restartsNetwork = actions
    .flatMap(({ restarts, mayRestart }) => [...restarts, ...mayRestart])
    .some(({ service }) => service === "pod-network");
  // A run that starts pods may download images.
  const startsPods = appliesAddons || drains || restartsNetwork;
  const downloaders = downloadersOf(situation, unfinished, startsPods);
  const ingressMove = ingressMoveOf(situation, unfinished);
  return { plan, rollout, ingressMove, downloaders, questions: liveQuestions(situation) };
}

/**
 * Collects all lines of the plan in `actions`. The lines that can restart a kubelet are also in `disturbing`, under the name of the step
 * that does so. `rolloutOf` needs them to decide which nodes get a turn.
 */
function actionsOf(
  situation: Situation,
  unfinished: Unfinished,
): { actions: Action[]; disturbing: DisturbingActions; appliesAddons: boolean } {
  const hostChanges = hostActions(situation);
  const nodeChanges = nodeActions(situation);
  const clusterChanges = inClusterActions(situation);
  const addonChanges = [...addonActions(situation), ...hookActions(situation)];
  const repetitions = repetitionActions(situation, unfinished);
  const adoptions = hostChanges.filter(({ kind }) => kind === "adopt");
  const disturbing: DisturbingActions = {
    keys: keyActions(situation),
    "intermediate-etcd": intermediateEtcdActions(situation),
    update: [...adoptions, ...nodeChanges, ...repetitions],
    "use-endpoint": endpointActions(situation),
    "static-pods": staticPodActions(situation),
    encrypt: clusterChanges,
    "use-load-balancer": serverMoveActions(situation),
  };
  // The lines are later sorted by their kind. Within a kind, they keep this order.
  const actions = [
    ...restoreActions(situation),
    ...hostChanges,
    ...disturbing.keys,
    ...certificateActions(situation),
    ...disturbing["intermediate-etcd"],
    ...failoverActions(situation),
    ...nodeChanges,
    ...disturbing["use-load-balancer"],
    ...disturbing["use-endpoint"],
    ...disturbing["static-pods"],
    ...preparationActions(situation),
    ...nodeNeedActions(situation),
    ...firewallActions(situation),
    ...foundationActions(situation),
    ...applicationActions(situation, unfinished),
    ...clusterChanges,
    ...addonChanges,
    ...repetitions,
  ];
  return { actions, disturbing, appliesAddons: addonChanges.some(({ kind }) => kind !== "delete") };
}

function refusalsOf(situation: Situation): Objection[] {
  // These two always apply.
  const refusals = [...parentRefusals(situation), ...situation.wanted.keys.refusals];
  // The other checks concern changes, so they need a cluster that has been created or taken over.
  if (situation.clusterExists)
    refusals.push(...refusalSources.flatMap((refuse) => refuse(situation)));
  return refusals;
}

/** Turns certain restarts into possible restarts on the hosts of an unfinished run, because that run may have done them already. */
function withUnsureRestarts(planned: Action, { parts }: Unfinished): Action {
  const isSure = ({ host }: Action["restarts"][number]): boolean => !parts.has(host);
  return {
    ...planned,
    restarts: planned.restarts.filter(isSure),
    mayRestart: [...planned.mayRestart, ...planned.restarts.filter((restart) => !isSure(restart))],
  };
}

/** Builds the line about steps that run again to undo what an unfinished run has left: see unfinished.ts. */
function repetitionActions(
  { stayingHosts, wanted, hasOnlyOne }: Situation,
  { repeated }: Unfinished,
): Action[] {
  const entries = stayingHosts.filter(({ host }) => repeated.has(host.name));
  const hosts = entries.map(({ host }) => host.name);
  const otherParts = [clusterPart, addonsPart].filter((part) => repeated.has(part));
  if (stayingHosts.length === 0 || hosts.length + otherParts.length === 0) return [];
  // The steps of the whole cluster include the one that installs kube-proxy and the pod network.
  const networkRestarts = repeated.has(clusterPart)
    ? servicesOf(stayingHosts, wanted.spec).filter(({ service }) => /proxy|network/.test(service))
    : [];
  const restarts = hosts.length > 0 ? "; what that run has changed restarts again" : "";
  const pruned = repeated.has(addonsPart) ? "; objects that only its add-ons had are pruned" : "";
  const text = `undo what the last run, which did not finish, may have left on ${formatList([...hosts, ...otherParts])}${restarts}${pruned}`;
  return [
    action("repeat", text, hosts, {
      mayRestart: [...servicesOf(entries, wanted.spec), ...networkRestarts],
      apiAway: hasOnlyOne.apiServer && entries.some(({ role }) => role === "control-plane"),
    }),
  ];
}
