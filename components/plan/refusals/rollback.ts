// Refuses an older minor version of Kubernetes, unless the user has confirmed a rollback that can be completed. The user confirms with the
// section `kubernetes.rollback`. No host is asked: a host's version is that of its last successful update in Pulumi's state.
import { compare, minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import { needsLaterVersion } from "../../../config/facts/servedKinds";
import { firstControlPlaneOf } from "../../../config/facts/topology";
import { summariesOf } from "../../state/addonSummaries";
import { appliedRelease, wantedEtcdRelease } from "../../state/intermediateEtcd";
import { restoreId } from "../../state/restoreProgress";
import { oldestRollbackVersion } from "../../state/rollbackProgress";
import { namesOf } from "../members";
import { runningVersions, type Situation } from "../situation";
import { formatList } from "../words";

const rollbackPage = "kubeadm-ha/docs/operate/rollback.md";

/** Lists what stands against a rollback, or against the removal of the section `kubernetes.rollback`. */
export function rollbackRefusals(situation: Situation): Objection[] {
  return [olderVersion, unfinishedRestore, newFirstNode, newKeys, newerAddons, olderEtcd].flatMap(
    (check) => check(situation),
  );
}

/** Returns the highest version on the control plane nodes, if its minor version is later than the stack file's. */
export function newerRunningVersion(situation: Situation): string | undefined {
  const highest = runningVersions(situation).kubernetes.sort(compare).at(-1);
  const { version } = situation.wanted.spec.kubernetes;
  return highest !== undefined && minor(highest) > minor(version) ? highest : undefined;
}

function olderVersion(situation: Situation): Objection[] {
  const { version, rollback } = situation.wanted.spec.kubernetes;
  const running = newerRunningVersion(situation);
  if (running === undefined) return [];
  // In a restore the machines may have been reinstalled, so the state's versions prove nothing. The preflights check the real versions.
  if (situation.isRestoring && rollback === undefined) return [];
  const alreadyNewer = `control planes have Kubernetes ${running} already`;
  const stayAdvice = `set kubernetes.version to ${running} or later, and run \`pulumi up\``;
  // No rollback can go below the version with which the stack began, or below the target of an earlier rollback.
  const floor = oldestRollbackVersion(situation.state) ?? running;
  if (minor(floor) >= minor(running)) {
    const problem = `${alreadyNewer}, and cannot go back to an older minor version: only the last upgrade that this stack has made can be rolled back`;
    return [{ problem, fix: stayAdvice }];
  }
  if (minor(version) < minor(running) - 1) {
    const problem = `${alreadyNewer}, and can only go back to 1.${minor(running) - 1}, from which they have come`;
    return [{ problem, fix: `${stayAdvice}; or follow ${rollbackPage}` }];
  }
  const isConfirmed = rollback?.from === running;
  if (isConfirmed) return [];
  return [
    {
      problem: `${alreadyNewer}, and a rollback to ${version} needs your confirmation`,
      fix: `${stayAdvice}; or read ${rollbackPage}, and add this line to the section \`kubernetes\`:\n    rollback: { from: ${running} }`,
    },
  ];
}

/**
 * Refuses a rollback that is added in the middle of a restore. The restore's remaining steps would give the API servers the older version
 * before the kubelets have it, and without the rollback's checks.
 */
function unfinishedRestore(situation: Situation): Objection[] {
  const { state, stayingHosts, wanted, isRestoring, replacesEtcdData } = situation;
  const { kubernetes, restore } = wanted.spec;
  const isHalfRestored = isRestoring && !replacesEtcdData;
  if (!kubernetes.rollback || !isHalfRestored || !newerRunningVersion(situation)) return [];
  // If this restore has included the rollback from its beginning, it may go on.
  const isRolledBack = (name: string): boolean =>
    state.applied(`${name}-rollback-in-place`)?.RESTORED === restoreId(restore);
  if (namesOf(stayingHosts, "control-plane").some(isRolledBack)) return [];
  return [
    {
      problem: "a restore has begun with the newer version of Kubernetes, and has not ended",
      fix: `finish it with kubernetes.version: ${kubernetes.rollback.from}; or write another restore.reason, which restores again together with the rollback`,
    },
  ];
}

/** Refuses a new machine as the first control plane node. The rollback's checks begin there, but new nodes join last. */
function newFirstNode({ rollback, stayingNodeNames, wanted }: Situation): Objection[] {
  const { name } = firstControlPlaneOf(wanted.spec);
  if (rollback !== "in-turns" || stayingNodeNames.includes(name)) return [];
  return [
    {
      problem: `a rollback begins on the first entry of controlPlanes, and ${name} is a new machine`,
      fix: "move the entry of a control plane node that runs to the top of that list",
    },
  ];
}

/** Refuses a change of keys in a rollback. New keys must reach the control plane before the workers, and a rollback has the other order. */
function newKeys({ rollback, wanted: { keys } }: Situation): Objection[] {
  if (rollback === undefined || keys.next.stage === keys.former.stage) return [];
  return [
    {
      problem: "a run cannot both roll nodes back and change keys",
      fix: "take two runs: first finish the rollback with the keys as they were",
    },
  ];
}

/** Refuses objects that the older version does not serve. Add-ons are applied last, so the run would only fail at its end. */
function newerAddons({ rollback, wanted }: Situation): Objection[] {
  if (rollback === undefined) return [];
  const { version } = wanted.spec.kubernetes;
  return summariesOf(wanted).flatMap(({ name: addon, objects }) => {
    const unserved = objects
      .filter(([apiVersion, kind]) => needsLaterVersion(version, apiVersion, kind))
      .map(([, kind, , name]) => `${kind}/${name}`);
    if (unserved.length === 0) return [];
    return {
      problem: `the add-on ${addon} has objects that Kubernetes ${version} does not serve: ${formatList(unserved)}`,
      fix: "take these objects out of the add-on, or give the add-on its previous version",
    };
  });
}

/**
 * Refuses to remove the section `rollback` while a stacked etcd needs it. The section keeps etcd at its newer release. Without it, etcd
 * would get the release of the older Kubernetes, but etcd cannot be downgraded. versions.ts checks an external etcd.
 */
function olderEtcd({ state, stayingHosts, wanted: { spec }, isRestoring }: Situation): Objection[] {
  // This is `rollback.from` of the last run, or `undefined` if that run had no section `rollback`.
  const from = state.applied("check-members")?.ROLLBACK_FROM;
  const release = wantedEtcdRelease(spec);
  const removesSection = from !== undefined && spec.kubernetes.rollback === undefined;
  if (!removesSection || isRestoring || spec.etcd.topology !== "stacked" || !release) return [];
  const running = namesOf(stayingHosts, "control-plane")
    .flatMap((name) => appliedRelease(state, spec, name) ?? [])
    .find((applied) => minor(applied) > minor(release));
  if (running === undefined) return [];
  return [
    {
      problem: `etcd has kept ${running} in the rollback, and cannot be downgraded to ${release}`,
      fix: `keep \`rollback: { from: ${from} }\` in the section \`kubernetes\` until you upgrade again`,
    },
  ];
}
