// Lets `kubeadm-ha init` avoid a dead end: a distribution whose containerd is too old for the next versions of Kubernetes. A new cluster
// on such hosts gets Docker's package instead, because changing the package later drains every node.
import { coerce, lt, minor } from "semver";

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
 * @param hosts the hosts, each with its role and with the facts that `init` has read from it.
 * @param version the new cluster's version of Kubernetes, at which the search begins.
 */
export function containerdDeadEnd(
  hosts: readonly SurveyedHost[],
  version: string,
): DeadEnd | undefined {
  for (let ahead = 0; ahead <= upgradesAhead; ahead++) {
    const minorVersion = minor(version) + ahead;
    const lowest = coerce(lowestContainerdFor(`1.${minorVersion}.0`));
    const nodes = hosts.filter(({ role, facts }) => {
      // `packaged` is the version of the distribution's containerd. An unknown distribution gives null, and does not count as too old.
      const packaged = coerce(distributionsContainerd.get(facts.system));
      return isKubernetesNode(role) && packaged !== null && lowest !== null && lt(packaged, lowest);
    });
    if (nodes.length > 0) return { minorVersion, nodes };
  }
  return undefined;
}

/**
 * Whether `init` proposes Docker's package `containerd.io`, to avoid a dead end. There are two exceptions: the user's apt mirror may lack
 * that package, and a node that already has the distribution's package cannot install Docker's beside it.
 *
 * @param overrides the settings that the user has given to `init`.
 */
export function proposesContainerdIo(
  hosts: readonly SurveyedHost[],
  version: string,
  overrides: Overrides,
): boolean {
  const nodes = hosts.filter(({ role }) => isKubernetesNode(role));
  const hasContainerdAlready = nodes.some(({ facts }) => facts.hasContainerd);
  if (hasContainerdAlready || overrides.has("mirror.apt")) return false;
  return containerdDeadEnd(hosts, version) !== undefined;
}
