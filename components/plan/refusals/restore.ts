// Refuses edits of the stack file that would keep a restore of etcd from succeeding, or from being finished.
import { minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import { etcdMembersOf, etcdVersionOf, hasEtcd, quorumOf } from "../../../config/facts/topology";
import { hasRestoreEnded, lastSnapshotParameters, restoreId } from "../../state/restoreProgress";
import { restoredMember } from "../actions/restore";
import { namesOf } from "../members";
import { runningVersions, type Situation } from "../situation";
import { formatList } from "../words";

/** Most edits can be made in the same run as a restore. This refuses the few that cannot. */
export function restoreRefusals(situation: Situation): Objection[] {
  const { restore } = situation.wanted.spec;
  if (restore === undefined) return abandonedRestore(situation);
  if (hasRestoreEnded(situation.state, restore)) return repeatedRestore(situation);
  // Once etcd's data have been replaced, these checks have nothing left to protect.
  if (!situation.replacesEtcdData) return [];
  return [otherSource, minorUpgrade, removedQuorum, movedEtcd, newEncryption].flatMap((check) =>
    check(situation),
  );
}

/**
 * Refuses the section of a restore that has ended if it would restore again. That is so if the section is back after a run without it, or
 * if an etcd member's machine is new, and so does not remember the restore.
 */
function repeatedRestore(situation: Situation): Objection[] {
  const { replacesEtcdData, replacedHosts, addedHosts, wanted } = situation;
  const newMachines = [
    ...replacedHosts.filter(({ role }) => hasEtcd(role, wanted.spec)),
    ...addedHosts.filter(({ host }) => host.name === restoredMember(wanted.spec)),
  ];
  if (!replacesEtcdData && newMachines.length === 0) return [];
  return [
    {
      problem:
        "the restore with this reason has ended, and its section could now replace the cluster's data again",
      fix: "remove the section `restore` from the stack file; to restore again, check restore.from, and write another restore.reason",
    },
  ];
}

/** Refuses to remove the section `restore` while its restore has begun and has not ended. */
function abandonedRestore(situation: Situation): Objection[] {
  const { state, stayingHosts } = situation;
  // A restore has begun when the step `fetch-snapshot` has accepted its snapshot. A join or a smoke test (`verify`) that has run after the
  // restore has the restore's id in `RESTORED`.
  const { RESTORE: id } = lastSnapshotParameters(state);
  const hasRejoined = (name: string): boolean => state.applied(`${name}-join`)?.RESTORED === id;
  const hasPassedSmokeTest = state.applied("verify")?.RESTORED === id;
  const hasEnded = hasPassedSmokeTest || namesOf(stayingHosts, "control-plane").every(hasRejoined);
  if (id === undefined || hasEnded) return [];
  return [
    {
      problem:
        "a restore has begun and has not ended, but the stack file no longer has the section `restore`",
      fix: "put the section back with the same reason, and run `pulumi up`; remove it when that run has succeeded",
    },
  ];
}

/**
 * Refuses another snapshot, or another host to restore it on, for a restore that has begun. Each host takes part in a restore only once,
 * so it would keep the role that it had in the first attempt.
 */
function otherSource(situation: Situation): Objection[] {
  const { spec } = situation.wanted;
  const { RESTORE, FROM, HOST_NAME } = lastSnapshotParameters(situation.state);
  const hasSameSource = FROM === spec.restore?.from && HOST_NAME === restoredMember(spec);
  const isNewRestore = RESTORE !== restoreId(spec.restore);
  if (isNewRestore || hasSameSource) return [];
  return [
    {
      problem: `the restore with this reason has begun from ${FROM} on ${HOST_NAME}, and the stack file now has another source or host`,
      fix: "write another restore.reason, which begins a new restore",
    },
  ];
}

/**
 * Refuses an upgrade to a new minor version in the same run as a restore. The exception is an interrupted upgrade, in which a host has
 * that version already.
 */
function minorUpgrade(situation: Situation): Objection[] {
  const checkVersion = (
    setting: string,
    version: string,
    running: readonly string[],
  ): Objection[] => {
    const hasBegunUpgrade = running.some((present) => minor(present) >= minor(version));
    if (running.length === 0 || hasBegunUpgrade) return [];
    return [
      {
        problem: `${setting} gets a new minor version in the same run as a restore`,
        fix: `take two runs: restore with ${setting}: ${running[0]}, and upgrade afterwards`,
      },
    ];
  };
  const { spec } = situation.wanted;
  const { kubernetes, etcd } = runningVersions(situation);
  return [
    ...checkVersion("kubernetes.version", spec.kubernetes.version, kubernetes),
    ...(spec.etcd.topology === "external"
      ? checkVersion("etcd.version", etcdVersionOf(spec, spec.etcd), etcd)
      : []),
  ];
}

/**
 * Refuses to remove so many of etcd's members that they are a quorum. A restore only stops the members in the stack file, so the removed
 * members would keep running as a second etcd.
 */
function removedQuorum({ state, erasedHosts, wanted: { spec } }: Situation): Objection[] {
  const members = state.hosts.filter(({ role, isMember }) => isMember && hasEtcd(role, spec));
  const removed = members.filter((host) => erasedHosts.includes(host)).map(({ name }) => name);
  if (removed.length === 0 || removed.length < quorumOf(members.length)) return [];
  return [
    {
      problem: `the restore would not stop ${formatList(removed)}, which have left the stack file, and which would go on as a second etcd with the old data`,
      fix: "put their entries back, and remove them after the restore; or switch these machines off, and keep their entries with `gone: true`",
    },
  ];
}

/** Refuses new addresses for all etcd hosts at once. An API server only learns them in the step `update`, which needs a working API. */
function movedEtcd({ state, stayingHosts, wanted }: Situation): Objection[] {
  const { spec } = wanted;
  const knownAddresses = state.hosts.flatMap(({ role, machine }) =>
    role === "etcd" && machine?.address ? [machine.address] : [],
  );
  // An address that a preview does not know yet may turn out to be an old address.
  const keepsAnAddress = etcdMembersOf(spec).some(
    ({ address }) => knownAddresses.includes(address) || wanted.isUnknown(address),
  );
  // If no control plane node survives, no API server knows the old addresses.
  const hasSurvivors = namesOf(stayingHosts, "control-plane").length > 0;
  if (knownAddresses.length === 0 || keepsAnAddress || !hasSurvivors) return [];
  return [
    {
      problem: `no etcd host keeps one of the addresses that the API servers know (${formatList(knownAddresses)})`,
      fix: "give at least one of them a previous address for the restore, and replace it afterwards",
    },
  ];
}

/**
 * Refuses to turn on the encryption of Secrets while the snapshot is restored on a new node. That node would encrypt Secrets with a key
 * that the surviving control plane nodes only get after they have rejoined.
 */
function newEncryption({ state, stayingHosts, wanted }: Situation): Objection[] {
  const survivors = namesOf(stayingHosts, "control-plane");
  const restoredHost = restoredMember(wanted.spec) ?? "";
  const lacksKey = (name: string): boolean => state.applied(`${name}-encrypt`) === undefined;
  const restoresOnNewNode =
    wanted.spec.etcd.topology === "stacked" && !survivors.includes(restoredHost);
  const survivorsLackKey = survivors.length > 0 && survivors.every(lacksKey);
  const locksSurvivorsOut = wanted.encryptsSecrets && restoresOnNewNode && survivorsLackKey;
  if (!locksSurvivorsOut) return [];
  return [
    {
      problem: `the restore on the new machine ${restoredHost} would encrypt Secrets, which ${formatList(survivors)} cannot read yet`,
      fix: "take two runs: restore without `kubernetes.encryptSecrets` and `profile: hardened`, and set them afterwards",
    },
  ];
}
