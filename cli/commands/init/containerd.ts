// Lets `kubeadm-ha init` avoid a dead end: a distribution whose containerd is too old for the next versions of Kubernetes. A new cluster
// on such hosts gets Docker's package instead, because changing the package later drains every node.
import { coerce, lt, minor } from "semver";
import { z } from "zod";

import { distributionsContainerd, lowestContainerdFor } from "../../../config/facts/containerd";
import { isKubernetesNode } from "../../../config/facts/topology";
import type { Overrides } from "../../shared/setup/overrides";
import type { SurveyedHost } from "../../shared/setup/survey";

/** How many minor versions we look ahead: as many as Kubernetes releases in a year. */
const upgradesAhead = 3;

/** Nodes whose distribution's containerd cannot run a coming version of Kubernetes. */
export interface DeadEnd {
  /** The first minor version that the nodes cannot run, such as 39 for Kubernetes 1.39. */
  readonly minorVersion: number;
  readonly nodes: readonly SurveyedHost[];
}

/**
 * Finds the first minor version of Kubernetes for which the containerd of some nodes' distribution is too old; `undefined` if none is near.
 *
 * @param version the new cluster's version of Kubernetes, at which the search begins.
 */
export function containerdDeadEnd(
  hosts: readonly SurveyedHost[],
  version: string,
): DeadEnd | undefined {
  for (let ahead = 0; ahead <= upgradesAhead; ahead++) {
    const minorVersion = minor(version) + ahead;
    const nodes = nodesAmong(hosts).filter(({ facts }) =>
      isTooOld(distributionsContainerd.get(facts.system), `1.${minorVersion}.0`),
    );
    if (nodes.length > 0) return { minorVersion, nodes };
  }
  return undefined;
}

/**
 * Whether `init` proposes Docker's package `containerd.io`. The two packages exclude each other, so one that a node has already decides.
 * Otherwise Docker's avoids a dead end, unless the user has an apt mirror, which may lack it.
 */
export function proposesContainerdIo(
  hosts: readonly SurveyedHost[],
  version: string,
  overrides: Overrides,
): boolean {
  const installed = nodesAmong(hosts).flatMap(({ facts }) => facts.containerd?.package ?? []);
  if (installed.length > 0) return !installed.includes("containerd");
  return !overrides.has("mirror.apt") && containerdDeadEnd(hosts, version) !== undefined;
}

/** Whether the containerd that each node has, or would get, can run this version of Kubernetes. The preflight demands that. */
export function containerdCanRun(
  hosts: readonly SurveyedHost[],
  version: string,
  overrides: Overrides,
): boolean {
  const chosen = overrides.get("containerd.package", z.string());
  const getsDockers =
    chosen === undefined
      ? proposesContainerdIo(hosts, version, overrides)
      : chosen !== "containerd";
  return !nodesAmong(hosts).some(({ facts }) => {
    const packaged = getsDockers ? undefined : distributionsContainerd.get(facts.system);
    return isTooOld(facts.containerd?.version ?? packaged, version);
  });
}

/** A containerd whose version is unknown does not count as too old. */
function isTooOld(containerdVersion: string | undefined, kubernetesVersion: string): boolean {
  const present = coerce(containerdVersion);
  const lowest = coerce(lowestContainerdFor(kubernetesVersion));
  return present !== null && lowest !== null && lt(present, lowest);
}

function nodesAmong(hosts: readonly SurveyedHost[]): SurveyedHost[] {
  return hosts.filter(({ role }) => isKubernetesNode(role));
}
