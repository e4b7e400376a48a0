// Chooses the versions through which a cluster goes. It reads nothing but its arguments.
import { compare, gt, lt, lte, minor } from "semver";

import type { StackState } from "../../../components/state/state";
import { Failure } from "../../../config/common/failure";
import { knownMinorOf } from "../../../config/constants/knownMinors";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";

/** How far the runs have brought a cluster. */
export interface Position {
  /** The version with which a run has last verified the cluster. */
  readonly verified: string;
  /** A newer version for which a run has begun to prepare nodes; `undefined` if there is none. */
  readonly begun: string | undefined;
}

/** @throws Failure if no run has verified the cluster. */
export function positionOf(state: StackState, spec: Spec): Position {
  const verified = state.applied("verify")?.KUBERNETES_VERSION;
  if (verified === undefined) {
    throw new Failure("no run has finished this cluster yet", {
      fix: "run `pulumi up` with the version that the cluster has, and upgrade afterwards",
    });
  }
  // A node in maintenance may still have the preparation of an upgrade that was given up.
  const prepared = nodesOf(spec).flatMap(({ name, maintenance }) =>
    maintenance ? [] : (state.applied(`${name}-prepare`)?.KUBERNETES_VERSION ?? []),
  );
  const newest = prepared.sort(compare).at(-1);
  return { verified, begun: newest !== undefined && gt(newest, verified) ? newest : undefined };
}

/**
 * The minor versions between the cluster's and the target's.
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

/** 37 for the targets 1.37 and 1.37.4. */
export function minorOfTarget(target: string): number {
  return Number(target.split(".")[1]);
}

/** The release for a target that is only a minor version. It continues an upgrade that has begun, and is never an earlier patch release. */
export function targetRelease(
  { verified, begun }: Position,
  minorVersion: number,
  offered: readonly string[],
): string {
  if (begun !== undefined && minor(begun) === minorVersion) return begun;
  const release = releaseOf(minorVersion, { via: [], offered });
  return minor(verified) === minorVersion && gt(verified, release) ? verified : release;
}

/** @throws Failure unless the releases of `--via` are of different minor versions before the target's. */
export function requireOnTheWay(via: readonly string[], target: string): void {
  const last = minorOfTarget(target);
  const minors = [...via.map((version) => minor(version)), last];
  if (new Set(minors).size < minors.length || Math.max(...minors) > last) {
    throw new Failure(`--via ${via.join(",")} is not on the way to ${target}`, {
      fix: `name at most one release of each minor version before 1.${last}`,
    });
  }
}

/** What decides about the patch releases on the way. */
export interface Choices {
  /** The releases that the user has named. */
  readonly via: readonly string[];
  /** The releases whose packages the hosts can get. */
  readonly offered: readonly string[];
}

/** The version of each run, with the target last. An upgrade that has begun is finished first. */
export function versionsOnRoute(position: Position, target: string, choices: Choices): string[] {
  const { begun } = position;
  const first = begun !== undefined && lt(begun, target) ? [begun] : [];
  const between = minorsBetween(position, target).flatMap((one) => {
    const named = choices.via.find((version) => minor(version) === one);
    if (first.every((version) => minor(version) !== one)) return named ?? releaseOf(one, choices);
    return named !== undefined && first.every((version) => gt(named, version)) ? named : [];
  });
  return [...first, ...between, target];
}

/** The newest offered release. A release that is later than the newest known one is only chosen if no other is offered. */
function releaseOf(minorVersion: number, { offered }: Choices): string {
  const candidates = offered.filter((version) => minor(version) === minorVersion).sort(compare);
  const first = `1.${minorVersion}.0`;
  const newestKnown = knownMinorOf(first)?.newest;
  if (newestKnown === undefined) return candidates.at(-1) ?? first;
  return (
    candidates.findLast((version) => lte(version, newestKnown)) ?? candidates.at(-1) ?? newestKnown
  );
}
