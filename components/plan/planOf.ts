import { heldPoolsOf } from "../../config/facts/pools";
import { addonsPart, clusterPart } from "../steps/repeats";
import { addonActions } from "./actions/addons";
import { chartWarnings, hookActions } from "./actions/charts";
import { foundationActions } from "./actions/foundation";
import { hostActions, servicesOf } from "./actions/hosts";
import { inClusterActions } from "./actions/inCluster";
import { keyActions } from "./actions/keys";
import { intermediateEtcdActions } from "./actions/intermediateEtcd";
import { nodeActions } from "./actions/nodes";
import { preparationActions } from "./actions/preparation";
import { restoreActions } from "./actions/restore";
import { staticPodActions } from "./actions/staticPods";
import { downloadersOf, type Downloaders } from "./downloads";
import { endpointActions, endpointRefusals, endpointWarnings } from "./endpoint";
import { providerWarnings } from "./kubernetesProviders";
import { action, withActions, type Action, type Plan } from "./plan";
import { encryptionWarnings, fixedSettingRefusals } from "./refusals/fixedSettings";
import { keyRefusals } from "./refusals/keys";
import { kubeletRefusals } from "./refusals/kubelets";
import { memberRefusals } from "./refusals/members";
import { parentRefusals } from "./refusals/parent";
import { restoreRefusals } from "./refusals/restore";
import { versionRefusals } from "./refusals/versions";
import { rolloutOf, type DisturbingActions, type Rollout } from "./rollout";
import { situationOf, type Situation } from "./situation";
import type { StackState } from "./state";
import type { Unfinished } from "./unfinished";
import type { Wanted } from "./wanted";
import {
  agingWarnings,
  emergencyWarnings,
  finishedSections,
  lostRunRecords,
  removedInMaintenance,
  untestedNetwork,
} from "./warnings";
import { listed } from "./words";

/** Compares what the stack has with what the stack file asks for. It reads nothing but its arguments. */
export function planOf(
  state: StackState,
  wanted: Wanted,
  unfinished: Unfinished,
): {
  readonly plan: Plan;
  readonly rollout: Rollout;
  readonly downloaders: Downloaders | undefined;
} {
  const situation = situationOf(state, wanted);
  const [ofHosts, ofNodes] = [hostActions(situation), nodeActions(situation)];
  const inCluster = inClusterActions(situation);
  const ofAddons = [...addonActions(situation), ...hookActions(situation)];
  const repeated = repetition(situation, unfinished);
  const disturbing: DisturbingActions = {
    keys: keyActions(situation),
    "intermediate-etcd": intermediateEtcdActions(situation),
    update: [...ofHosts.filter(({ kind }) => kind === "adopt"), ...ofNodes, ...repeated],
    "use-endpoint": endpointActions(situation),
    "static-pods": staticPodActions(situation),
    encrypt: inCluster,
  };
  const actions = [
    ...restoreActions(situation),
    ...ofHosts,
    ...disturbing.keys,
    ...disturbing["intermediate-etcd"],
    ...ofNodes,
    ...disturbing["use-endpoint"],
    ...disturbing["static-pods"],
    ...preparationActions(situation),
    ...foundationActions(situation),
    ...inCluster,
    ...ofAddons,
    ...repeated,
  ];
  const judges = [
    fixedSettingRefusals,
    endpointRefusals,
    versionRefusals,
    kubeletRefusals,
    memberRefusals,
    restoreRefusals,
    keyRefusals,
  ];
  const behind = heldPoolsOf(wanted.spec);
  const plan = {
    cluster: wanted.spec.name,
    ...withActions(actions.map((one) => inDoubt(one, unfinished))),
    ...(behind.length > 0 && { behind }),
    warnings: [
      providerWarnings,
      encryptionWarnings,
      endpointWarnings,
      removedInMaintenance,
      finishedSections,
      lostRunRecords,
      emergencyWarnings,
      chartWarnings,
      agingWarnings,
      untestedNetwork,
    ].flatMap((warn) => warn(situation)),
    refusals: [
      ...parentRefusals(situation),
      ...wanted.keys.refusals,
      ...(situation.exists ? judges.flatMap((judge) => judge(situation)) : []),
    ],
  };
  const rollout = rolloutOf(situation, disturbing, unfinished);
  const startsPods =
    ofAddons.some(({ kind }) => kind !== "delete") ||
    rollout.turns.some(({ kind }) => kind === "drain") ||
    actions.some(({ restarts, mayRestart }) =>
      [...restarts, ...mayRestart].some(({ service }) => service === "pod-network"),
    );
  return { plan, rollout, downloaders: downloadersOf(situation, unfinished, startsPods) };
}

/** The step that has failed may have restarted its service already. */
function inDoubt(planned: Action, { parts }: Unfinished): Action {
  const isSure = ({ host }: Action["restarts"][number]): boolean => !parts.has(host);
  return {
    ...planned,
    restarts: planned.restarts.filter(isSure),
    mayRestart: [...planned.mayRestart, ...planned.restarts.filter((one) => !isSure(one))],
  };
}

function repetition({ kept, wanted, isAlone }: Situation, { repeated }: Unfinished): Action[] {
  const entries = kept.filter(({ host }) => repeated.has(host.name));
  const hosts = entries.map(({ host }) => host.name);
  const others = [clusterPart, addonsPart].filter((part) => repeated.has(part));
  if (kept.length === 0 || hosts.length + others.length === 0) return [];
  const again = repeated.has(clusterPart)
    ? servicesOf(kept, wanted.spec).filter(({ service }) => /proxy|network/.test(service))
    : [];
  const restarts = hosts.length > 0 ? "; what that run has changed restarts again" : "";
  const pruned = repeated.has(addonsPart) ? "; objects that only its add-ons had are pruned" : "";
  const text = `undo what the last run, which did not finish, may have left on ${listed([...hosts, ...others])}${restarts}${pruned}`;
  return [
    action("repeat", text, hosts, {
      mayRestart: [...servicesOf(entries, wanted.spec), ...again],
      apiAway: isAlone.apiServer && entries.some(({ role }) => role === "control-plane"),
    }),
  ];
}
