// Refuses a run that would skip a minor version of Kubernetes or etcd, or downgrade etcd.
//
// `runningVersions` gives each host's version as of its last successful step. A step that has failed may have upgraded its host too, but
// that is ignored here, or else the user could never return to the previous version. The scripts on the hosts check that case.
import { compare, lt, minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import { knownMinorOf } from "../../../config/constants/knownMinors";
import { addChecksumsCommand } from "../../../config/facts/etcdReleases";
import { etcdImageOf } from "../../../config/facts/kubeadmImages";
import { etcdVersionOf } from "../../../config/facts/topology";
import { shellPath } from "../../../config/sources/shellPath";
import {
  appliedRelease,
  pendingIntermediate,
  wantedEtcdRelease,
} from "../../state/intermediateEtcd";
import { runningVersions, type Situation } from "../situation";
import { newerRunningVersion } from "./rollback";

/**
 * Returns the reasons to refuse the versions in the stack file. A run that restores etcd is not checked here: its machines may have been
 * reinstalled, and then only the step `preflight` on each host knows their versions.
 */
export function versionRefusals(situation: Situation): Objection[] {
  if (situation.isRestoring) return [];
  // Without the setting `kubernetes.rollback`, rollback.ts refuses an older minor version. A further refusal about etcd would mislead,
  // because that setting solves both.
  const isUnconfirmedRollback =
    !situation.wanted.spec.kubernetes.rollback && newerRunningVersion(situation) !== undefined;
  if (isUnconfirmedRollback) return [];
  const skipsKubernetes = kubernetesRefusals(situation);
  return [
    ...(skipsKubernetes.length > 0 ? skipsKubernetes : stackedEtcdRefusals(situation)),
    ...externalEtcdRefusals(situation),
    ...checksumRefusals(situation),
  ];
}

/** Refuses an upgrade of Kubernetes that skips a minor version. */
function kubernetesRefusals(situation: Situation): Objection[] {
  const { version } = situation.wanted.spec.kubernetes;
  const [lowest] = runningVersions(situation).kubernetes.sort(compare);
  if (lowest === undefined) return [];
  const skippedVersions: string[] = [];
  for (let skipped = minor(lowest) + 1; skipped < minor(version); skipped += 1) {
    skippedVersions.push(`the newest 1.${skipped}`);
  }
  if (skippedVersions.length === 0) return [];
  return [
    {
      problem: `control planes have Kubernetes ${lowest}, which upgrades one minor version at a time`,
      fix: `run \`kubeadm-ha upgrade ${version}\`; or run \`pulumi up\` with each of these as kubernetes.version: ${[...skippedVersions, version].join(", ")}`,
    },
  ];
}

/** Refuses an image that takes a stacked etcd to an older minor version, or past the next one. rollback.ts checks it around a rollback. */
function stackedEtcdRefusals({
  state,
  stayingNodeNames,
  wanted: { spec },
}: Situation): Objection[] {
  const { version, cluster, rollback } = spec.kubernetes;
  const isRollback = (rollback ?? state.applied("check-members")?.ROLLBACK_FROM) !== undefined;
  // Only its own kubeadm knows which etcd an unknown minor version of Kubernetes has.
  if (spec.etcd.topology !== "stacked" || isRollback || !knownMinorOf(version)) return [];
  const release = wantedEtcdRelease(spec);
  const members = spec.controlPlanes.filter(({ name }) => stayingNodeNames.includes(name));
  const [lowest] = members
    .flatMap(({ name }) => appliedRelease(state, spec, name) ?? [])
    .sort(compare);
  if (!release || !lowest || [0, 1].includes(minor(release) - minor(lowest))) return [];
  const tag = etcdImageOf(lowest, version, cluster).split(":").at(-1);
  const problem = `etcd has ${lowest} and the stack file wants ${release}: etcd cannot go back, and upgrades one minor version at a time`;
  const fix = `set kubernetes.cluster.etcd.local.imageTag to ${tag}, or to a release of 3.${minor(lowest) + 1}`;
  return [{ problem, fix }];
}

/** Refuses a downgrade of an external etcd, and an upgrade that skips a minor version. */
function externalEtcdRefusals(situation: Situation): Objection[] {
  const { spec } = situation.wanted;
  if (spec.etcd.topology !== "external") return [];
  const version = etcdVersionOf(spec, spec.etcd);
  const running = runningVersions(situation).etcd.sort(compare);
  const lowest = running[0];
  const highest = running.at(-1);
  if (lowest === undefined || highest === undefined) return [];
  if (lt(version, highest)) {
    return [
      {
        problem: `etcd runs ${highest} and the stack file wants ${version}: etcd cannot be downgraded`,
        fix: `set etcd.version to ${highest} or newer`,
      },
    ];
  }
  if (minor(version) <= minor(lowest) + 1) return [];
  return [
    {
      problem: `etcd runs ${lowest} and the stack file wants ${version}: etcd upgrades one minor version at a time`,
      fix: `first run \`pulumi up\` with the newest 3.${minor(lowest) + 1} as etcd.version`,
    },
  ];
}

/**
 * Some upgrades of etcd must pass through an intermediate patch release (`pendingIntermediate`). If the user has a file of checksums for
 * etcd's downloads, this refuses the run unless the file covers that release. Without `hasChecksums`, every release counts as covered.
 */
function checksumRefusals({ state, wanted: { spec, hasChecksums } }: Situation): Objection[] {
  if (spec.etcd.topology !== "external") return [];
  const release = pendingIntermediate(state, spec);
  if (release === undefined || (hasChecksums?.(release) ?? true)) return [];
  const { checksumsFile = "" } = spec.etcd;
  return [
    {
      problem: `etcd must run ${release} before ${etcdVersionOf(spec, spec.etcd)}, and ${checksumsFile} has no checksums for ${release}`,
      fix: `add them with \`${addChecksumsCommand(release, shellPath(checksumsFile))}\`, and run \`pulumi up\``,
    },
  ];
}
