// Refuses versions of Kubernetes and etcd that the members cannot change to. Only steps that have succeeded count here. The hosts check
// for themselves what a failed step has upgraded, because otherwise a failed upgrade that was undone could never be given up.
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
  // rollback.ts refuses an unconfirmed older version. The confirmation that it asks for also lets etcd keep its version.
  if (!situation.wanted.spec.kubernetes.rollback && newerVersion(situation)) return [];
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
  const skippedVersions = Array.from(
    { length: Math.max(0, minor(version) - minor(lowest) - 1) },
    (_, i) => `the newest 1.${minor(lowest) + 1 + i}`,
  );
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
