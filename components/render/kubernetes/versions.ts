// Builds the parameters that tell a node's steps its versions. A worker whose pool holds its kubelet at an older version has two: the
// kubelet's and the cluster's.
import type { Entry } from "../../../config/facts/ownSettings";
import { heldPoolsOf } from "../../../config/facts/pools";
import type { Spec } from "../../../config/schema/spec";
import { nodeVersions } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";
import { nodeVersionLines } from "../../text/records";

/** Builds the versions for a node's preparation and its update. */
export function versionParameters(
  { kubernetes: { version } }: Spec,
  { kubeletVersion = version }: Entry,
): ValuesOf<typeof nodeVersions> {
  return {
    KUBERNETES_VERSION: kubeletVersion,
    ...(kubeletVersion !== version && { CLUSTER_VERSION: version }),
  };
}

/** Lists the workers whose kubelets do not have the cluster's version, so that the step `verify` accepts them. */
export function heldKubeletsParameter(spec: Spec): { HELD_KUBELETS?: string } {
  const held = heldPoolsOf(spec).flatMap(({ hosts, kubeletVersion }) =>
    hosts.map((name) => ({ name, version: `v${kubeletVersion}` })),
  );
  return held.length === 0 ? {} : { HELD_KUBELETS: nodeVersionLines(held) };
}
