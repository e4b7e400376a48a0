// The part of the plan that refuses a run if a worker's kubelet cannot change to its wanted version, or would be too old for the control
// plane.
import { minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import { kubeletSkew } from "../../../config/constants/versions";
import { specWithOverrides } from "../../../config/facts/ownSettings";
import { groupByNonEmptyKey } from "../groupByNonEmptyKey";
import { namesOf } from "../members";
import type { Situation } from "../situation";
import { formatList } from "../words";

/** Workers that have the same version, and are in the same pool or in none. */
interface WorkerGroup {
  /** The workers' names, as a list in words. */
  readonly hosts: string;
  readonly pool: string | undefined;
  /** The version of the workers' last successful update. */
  readonly running: string;
  /** The version that the stack file wants for these workers. */
  readonly wanted: string;
}

/**
 * Checks the workers' versions. A run that restores etcd is not checked: its machines may have been reinstalled, and then the versions in
 * Pulumi's state are wrong. Only the hosts' preflights know the real ones.
 */
export function kubeletRefusals(situation: Situation): Objection[] {
  if (situation.isRestoring) return [];
  return groupsOf(situation).flatMap((group) => [
    ...downgradeRefusals(situation, group),
    ...skewRefusals(situation, group),
  ]);
}

/** Groups the workers, so that one refusal can name several. New or replaced workers, and those in maintenance, are left out. */
function groupsOf({ state, stayingHosts, wanted: { spec } }: Situation): WorkerGroup[] {
  const names = new Set(namesOf(stayingHosts, "worker"));
  const workers = spec.workers.flatMap((worker) => {
    const { name, pool } = worker;
    const running = state.applied(`${name}-update`)?.KUBERNETES_VERSION;
    if (running === undefined || !names.has(name)) return [];
    return [{ name, pool, running, wanted: specWithOverrides(spec, worker).kubernetes.version }];
  });
  const groups = groupByNonEmptyKey(workers, ({ pool, running }) => `${running} ${pool ?? ""}`);
  return groups.flatMap(([, group]) => {
    const [first] = group;
    return first ? { ...first, hosts: formatList(group.map(({ name }) => name)) } : [];
  });
}

/**
 * Refuses a pool's `kubeletVersion` that would take its kubelets back to an older minor version. Going back to the minor version of
 * `kubernetes.version` is not refused here: that belongs to a rollback of the whole cluster, which rollback.ts checks.
 */
function downgradeRefusals({ wanted: { spec } }: Situation, group: WorkerGroup): Objection[] {
  const { hosts, pool = "", running, wanted } = group;
  const goesBack = minor(wanted) < minor(running);
  const followsControlPlane = minor(wanted) === minor(spec.kubernetes.version);
  if (!goesBack || followsControlPlane) return [];
  return [
    {
      problem: `the pool ${pool} has the kubeletVersion ${wanted}, but the kubelet on ${hosts} has ${running} already, and cannot go back to an older minor version`,
      fix: `set that kubeletVersion to ${running} or later, or put ${hosts} into another pool`,
    },
  ];
}

/**
 * Refuses a minor upgrade that would leave the running kubelets too far behind, because the control plane is upgraded before the workers.
 * Once the control plane has the new version, nothing is refused: a worker that returns from a long maintenance must be able to catch up.
 */
function skewRefusals(
  { state, wanted: { spec } }: Situation,
  { hosts, running }: WorkerGroup,
): Objection[] {
  const { version } = spec.kubernetes;
  const oldestAllowedMinor = minor(version) - kubeletSkew;
  const controlPlaneVersions = spec.controlPlanes.flatMap(
    ({ name }) => state.applied(`${name}-update`)?.KUBERNETES_VERSION ?? [],
  );
  const newestMinor = Math.max(...controlPlaneVersions.map((running) => minor(running)));
  // versions.ts refuses a jump by more than one minor version.
  const isMinorUpgrade = minor(version) === newestMinor + 1;
  if (!isMinorUpgrade || minor(running) >= oldestAllowedMinor) return [];
  return [
    {
      problem: `the kubelet on ${hosts} has ${running}, which is too old for control planes with ${version}, and workers are upgraded last`,
      fix: `take two runs: first upgrade ${hosts} to 1.${oldestAllowedMinor} or later with the previous kubernetes.version, and then the control planes`,
    },
  ];
}
