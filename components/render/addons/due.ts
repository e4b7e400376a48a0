// Decides which add-ons a run applies and which charts it uninstalls, for the run and for the plan. A "bootstrap" is an add-on with
// `bootstrap: true`: it is installed once, and then left to another owner, such as a GitOps program.
import type { Spec } from "../../../config/schema/spec";
import { appliedAddons, type AddonSummary } from "../../state/addonSummaries";
import { restoreId } from "../../state/restoreProgress";
import type { StackState } from "../../state/state";
import { addonsPart } from "../../steps/repeats";
import { manifestParameters } from "./parameters";

/** The add-ons that a run applies. The step adds those that a failed run has touched, which only the cluster knows. */
export interface DueAddons {
  readonly addons: readonly AddonSummary[];
  /** Why even the unchanged add-ons are applied; `undefined` if they are not. */
  readonly allBecause: "restore" | "upgrade" | "failure" | undefined;
}

/** Finds the add-ons that must be applied. A bootstrap is never due: it is only installed if the cluster shows that it is missing. */
export function dueAddons(
  state: StackState,
  spec: Spec,
  wanted: readonly AddonSummary[],
): DueAddons {
  const allBecause = reasonToApplyAll(state, spec);
  const previousAddons = appliedAddons(state).summaries.filter(({ bootstrap }) => !bootstrap);
  const isDue = ({ digest }: AddonSummary): boolean =>
    allBecause !== undefined || !previousAddons.some((addon) => addon.digest === digest);
  return { addons: wanted.filter((addon) => !addon.bootstrap && isDue(addon)), allBecause };
}

/** Whether the step `apply-manifests` is sure to run. It can also run for another login, or for new keys or replicas of metrics-server. */
export function mustApplyManifests(
  state: StackState,
  spec: Spec,
  wanted: readonly AddonSummary[],
): boolean {
  const lastParameters = state.applied("apply-manifests");
  if (lastParameters === undefined) return spec.metricsServer || wanted.length > 0;
  // metrics-server's manifest depends on its keys, so it is not rendered here. Only whether it is switched on is compared.
  const { ADDONS, MAY_DELETE } = manifestParameters(spec, wanted, () => "");
  return (
    lastParameters.ADDONS !== ADDONS ||
    lastParameters.MAY_DELETE !== MAY_DELETE ||
    Boolean(lastParameters.METRICS_SERVER) !== spec.metricsServer ||
    reasonToApplyAll(state, spec) !== undefined
  );
}

/**
 * Finds the charts to uninstall. A chart that becomes a bootstrap is not uninstalled, and neither is one that moves to another namespace.
 */
export function removedReleases(
  previous: readonly AddonSummary[],
  wanted: readonly AddonSummary[],
): AddonSummary[] {
  const hasRelease = (
    addons: readonly AddonSummary[],
    { release, namespace }: AddonSummary,
  ): boolean =>
    addons.some((addon) => addon.release?.name === release?.name && addon.namespace === namespace);
  const becomesBootstrap = (chart: AddonSummary): boolean =>
    wanted.some((addon) => addon.bootstrap && addon.name === chart.name);
  // A chart has moved if its release's name appears in a namespace in which the last run did not have it.
  const hasMoved = (chart: AddonSummary): boolean =>
    wanted.some(
      (addon) => addon.release?.name === chart.release?.name && !hasRelease(previous, addon),
    );
  const stays = (chart: AddonSummary): boolean =>
    hasRelease(wanted, chart) || becomesBootstrap(chart) || hasMoved(chart);
  return previous.filter(
    (addon) => addon.release !== undefined && !addon.bootstrap && !stays(addon),
  );
}

function reasonToApplyAll(state: StackState, spec: Spec): DueAddons["allBecause"] {
  const lastParameters = state.applied("apply-manifests");
  if (lastParameters === undefined) return undefined;
  const wantedRestore = restoreId(spec.restore);
  if (wantedRestore !== "" && wantedRestore !== lastParameters.RESTORED) return "restore";
  // An upgrade replaces kubeadm's own objects, which an add-on may have patched.
  if (lastParameters.KUBERNETES_VERSION !== spec.kubernetes.version) return "upgrade";
  // Older versions of kubeadm-ha (state formats up to 12) kept the manifests in the state, and did not record how far a failed run got.
  const hasOldFormat = appliedAddons(state).inState.length > 0;
  // A change of the add-ons has failed if the last run that began asked for other add-ons than the last run that ended.
  const { begun, ended } = state.runs;
  const hasFailed = begun?.asked[addonsPart] !== ended?.asked[addonsPart];
  return hasOldFormat && hasFailed ? "failure" : undefined;
}
