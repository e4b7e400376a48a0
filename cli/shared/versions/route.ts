// Chooses the route of an upgrade: the releases of Kubernetes through which a cluster goes, one for each minor version. From 1.34.2 to
// 1.36.3, the route may be 1.35.4 and then 1.36.3. These functions read nothing but their arguments.
import { compare, gt, lt, lte, minor } from "semver";

import type { StackState } from "../../../components/state/state";
import { Failure } from "../../../config/common/failure";
import { knownMinorOf } from "../../../config/constants/knownMinors";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";

/** Where a cluster stands, according to Pulumi's state. */
export interface Position {
  /** The version with which a run has last verified the cluster. */
  readonly verified: string;
  /** A newer version for which a run has begun to prepare nodes; `undefined` if there is none. */
  readonly begun: string | undefined;
}

/**
 * Reads the cluster's position from the state. A route begins at the version with which the step `verify` has last succeeded. If a node's
 * step `prepare` has a newer version, that upgrade must be finished first, even if `pulumi up` or another machine has begun it.
 *
 * @throws Failure if no run has verified the cluster.
 */
export function positionOf(state: StackState, spec: Spec): Position {
  const verified = state.applied("verify")?.KUBERNETES_VERSION;
  if (verified === undefined) {
    throw new Failure("no run has finished this cluster yet", {
      fix: "run `pulumi up` with the version that the cluster has, and upgrade afterwards",
    });
  }
  // Nodes in maintenance do not count, because such a node may still be prepared for an upgrade that was given up.
  const prepared = nodesOf(spec).flatMap(({ name, maintenance }) =>
    maintenance ? [] : (state.applied(`${name}-prepare`)?.KUBERNETES_VERSION ?? []),
  );
  const newest = prepared.sort(compare).at(-1);
  return { verified, begun: newest !== undefined && gt(newest, verified) ? newest : undefined };
}

/**
 * The minor versions strictly between the cluster's and the target's: [35, 36] from 1.34 to 1.37.
 *
 * @throws Failure if the cluster has a newer minor version than the target.
 */
export function minorsBetween({ verified }: Position, target: string): number[] {
  if (minor(target) < minor(verified)) {
    throw new Failure(
      `the cluster has Kubernetes ${verified}, and this command cannot go back to an older minor version`,
      `name ${verified} or a later version; to roll back, follow kubeadm-ha/docs/operate/rollback.md`,
    );
  }
  const length = Math.max(0, minor(target) - minor(verified) - 1);
  return Array.from({ length }, (_, i) => minor(verified) + 1 + i);
}

/** The minor version of a target: 37 for both 1.37 and 1.37.4. */
export function minorOfTarget(target: string): number {
  return Number(target.split(".")[1]);
}

/**
 * Chooses the release for a target that names only a minor version, such as 1.37. If an upgrade to that minor version has begun, its
 * release is kept. The result is never an older patch release than the cluster has.
 *
 * @param offered the releases whose packages the hosts can get.
 */
export function targetRelease(
  { verified, begun }: Position,
  minorVersion: number,
  offered: readonly string[],
): string {
  if (begun !== undefined && minor(begun) === minorVersion) return begun;
  const release = releaseOf(minorVersion, { via: [], offered });
  return minor(verified) === minorVersion && gt(verified, release) ? verified : release;
}

/**
 * Checks the option `--via`, with which the user chooses the releases between the cluster's version and the target.
 *
 * @throws Failure if two of them have the same minor version, or if one has the target's minor version or a later one.
 */
export function requireOnTheWay(via: readonly string[], target: string): void {
  const targetMinor = minorOfTarget(target);
  const minors = [...via.map((version) => minor(version)), targetMinor];
  if (new Set(minors).size < minors.length || Math.max(...minors) > targetMinor) {
    throw new Failure(`--via ${via.join(",")} is not on the way to ${target}`, {
      fix: `name at most one release of each minor version before 1.${targetMinor}`,
    });
  }
}

/** What the releases between the cluster's version and the target are chosen from. */
export interface Choices {
  /** The releases that the user has named with `--via`. */
  readonly via: readonly string[];
  /** The releases whose packages the hosts can get. */
  readonly offered: readonly string[];
}

/** Returns the versions to upgrade to, one for each `pulumi up`, with the target last. An upgrade that has begun is finished first. */
export function versionsOnRoute(position: Position, target: string, choices: Choices): string[] {
  const { begun } = position;
  // An upgrade that has begun only needs a run of its own if its version is older than the target.
  const unfinished = begun !== undefined && lt(begun, target) ? begun : undefined;
  const between = minorsBetween(position, target).flatMap((minorVersion) => {
    const named = choices.via.find((version) => minor(version) === minorVersion);
    const isCoveredByUnfinished = unfinished !== undefined && minor(unfinished) === minorVersion;
    if (!isCoveredByUnfinished) return named ?? releaseOf(minorVersion, choices);
    // The unfinished upgrade already leads to this minor version. A second run is only needed if `--via` names a later patch release.
    return named !== undefined && gt(named, unfinished) ? named : [];
  });
  return unfinished === undefined ? [...between, target] : [unfinished, ...between, target];
}

/** The newest offered release of a minor version. A release that kubeadm-ha does not know yet is only chosen if no other is offered. */
function releaseOf(minorVersion: number, { offered }: Choices): string {
  const candidates = offered.filter((version) => minor(version) === minorVersion).sort(compare);
  const firstRelease = `1.${minorVersion}.0`;
  const newestKnown = knownMinorOf(firstRelease)?.newest;
  const known = candidates.filter(
    (version) => newestKnown !== undefined && lte(version, newestKnown),
  );
  // If nothing is offered, a release is returned anyway. The caller later reports that its packages are missing.
  return known.at(-1) ?? candidates.at(-1) ?? newestKnown ?? firstRelease;
}
