// Decides which add-ons a run applies and which charts it uninstalls, for the run and for the plan.
import type { Spec } from "../../../config/schema/spec";
import { appliedAddons, type AddonSummary } from "../../state/addonSummaries";
import { restoreId } from "../../state/restoreProgress";
import type { StackState } from "../../state/state";
import { addonsPart } from "../../steps/repeats";
import { manifestParameters } from "./parameters";

/** The add-ons that a run applies. The step `apply-manifests` adds any that a failed run has touched, which only the cluster knows. */
export interface DueAddons {
  readonly addons: readonly AddonSummary[];
  /** The reason to apply all add-ons, even unchanged ones; `undefined` if only new and changed add-ons are applied. */
  readonly allBecause: "restore" | "upgrade" | "failure" | undefined;
}

/**
 * Finds the add-ons that must be applied. A bootstrap is never due: it is only installed if the cluster shows that it is missing.
 *
 * @param wanted the add-ons of the stack file. An add-on is unchanged if an add-on of the last run had the same `digest`.
 */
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

/**
 * Predicts whether the step `apply-manifests` runs. `true` is certain, but `false` is not: the step may still run because the SSH login
 * has changed, or because metrics-server gets new keys or another number of replicas.
 */
export function mustApplyManifests(
  state: StackState,
  spec: Spec,
  wanted: readonly AddonSummary[],
): boolean {
  const lastParameters = state.applied("apply-manifests");
  // A step that has never run only runs if there is something to install.
  if (lastParameters === undefined) return spec.metricsServer || wanted.length > 0;
  // `() => ""` stands in for the rendering of metrics-server's manifest, which would need its keys. So for metrics-server, the comparison
  // only sees whether it is switched on. MAY_DELETE is the setting `addonsMayDelete`.
  const { ADDONS, MAY_DELETE } = manifestParameters(spec, wanted, () => "");
  return (
    lastParameters.ADDONS !== ADDONS ||
    lastParameters.MAY_DELETE !== MAY_DELETE ||
    Boolean(lastParameters.METRICS_SERVER) !== spec.metricsServer ||
    reasonToApplyAll(state, spec) !== undefined
  );
}

/**
 * Finds the charts that the last run had, and that this run must uninstall. Only an add-on that is a chart has a `release`.
 * A chart is not uninstalled if it was a bootstrap, becomes one, or moves to another namespace.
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
  // An older kubeadm-ha did not record how far a failed run got, so all add-ons are applied after its failed change of the add-ons. Only
  // such a version has kept the add-ons' full texts in the state (`inState`).
  const hasOldFormat = appliedAddons(state).inState.length > 0;
  // If the two records' digests differ, a change of the add-ons has failed.
  const { begun, ended } = state.runs;
  const hasFailed = begun?.asked[addonsPart] !== ended?.asked[addonsPart];
  return hasOldFormat && hasFailed ? "failure" : undefined;
}
