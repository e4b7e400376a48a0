// Refuses versions of Kubernetes and etcd that the members cannot change to. The members' versions are those of their last steps that
// succeeded. If the plan assumed that a failed step had upgraded its host, the user could never return to the previous version. So the
// hosts check for themselves what a failed step has left.
import { compare, lt, minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import { addChecksumsCommand } from "../../../config/facts/etcdReleases";
import { etcdVersionOf } from "../../../config/facts/topology";
import { shellPath } from "../../../config/sources/shellPath";
import { pendingIntermediate } from "../../state/intermediateEtcd";
import { runningVersions, type Situation } from "../situation";
import { newerVersion } from "./rollback";

/**
 * Checks the wanted versions. A restore is not checked: it may come with reinstalled machines, whose versions only their preflights know.
 */
export function versionRefusals(situation: Situation): Objection[] {
  if (situation.isRestoring) return [];
  // rollback.ts already refuses an older version without the section `rollback`. That section also lets etcd keep its version, so a second
  // refusal about etcd would mislead.
  const isUnconfirmedRollback =
    !situation.wanted.spec.kubernetes.rollback && newerVersion(situation) !== undefined;
  if (isUnconfirmedRollback) return [];
  return [
    ...kubernetesRefusals(situation),
    ...externalEtcdRefusals(situation),
    ...checksumRefusals(situation),
  ];
}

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

/** Some upgrades of etcd need an intermediate patch release. If the user has a file of checksums, that file must cover the release. */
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
