// Lets `kubeadm-ha init` avoid a dead end: a distribution whose containerd is too old for the next versions of Kubernetes. A new cluster
// on such hosts gets Docker's package instead, because changing the package later drains every node.
import { coerce, lt, minor } from "semver";

import { distributionsContainerd, lowestContainerdFor } from "../../../config/facts/containerd";
import { isKubernetesNode } from "../../../config/facts/topology";
import type { Overrides } from "../../shared/setup/overrides";
import type { SurveyedHost } from "../../shared/setup/survey";

/** How many minor versions we look ahead: about as many as a cluster gets in its first year. */
const upgradesAhead = 2;

/** Nodes whose distribution's containerd cannot run a coming version of Kubernetes. */
export interface DeadEnd {
  /** The first such minor version, such as 38. */
  readonly minorVersion: number;
  readonly nodes: readonly SurveyedHost[];
}

/** Finds the first minor version, from `version` on, for which some nodes' distribution has too old a containerd; else `undefined`. */
export function containerdDeadEnd(
  hosts: readonly SurveyedHost[],
  version: string,
): DeadEnd | undefined {
  for (let ahead = 0; ahead <= upgradesAhead; ahead++) {
    const minorVersion = minor(version) + ahead;
    const lowest = coerce(lowestContainerdFor(`1.${minorVersion}.0`));
    const nodes = hosts.filter(({ role, facts }) => {
      // A distribution that our table lacks gives null, and does not count as too old.
      const packaged = coerce(distributionsContainerd.get(facts.system));
      return isKubernetesNode(role) && packaged !== null && lowest !== null && lt(packaged, lowest);
    });
    if (nodes.length > 0) return { minorVersion, nodes };
  }
  return undefined;
}

/**
 * Whether `init` proposes Docker's package `containerd.io`. It does not if a mirror may lack that package, or if a node already has the
 * distribution's package, which excludes Docker's.
 */
export function proposesContainerdIo(
  hosts: readonly SurveyedHost[],
  version: string,
  overrides: Overrides,
): boolean {
  const isExcluded = hosts.some(({ role, facts }) => isKubernetesNode(role) && facts.hasContainerd);
  if (isExcluded || overrides.has("mirror.apt")) return false;
  return containerdDeadEnd(hosts, version) !== undefined;
}
