// The parameters that tell a node's steps about its versions. A worker that is held back has two: its kubelet's and the cluster's.
import type { Entry } from "../../../config/facts/ownSettings";
import { heldPoolsOf } from "../../../config/facts/pools";
import type { Spec } from "../../../config/schema/spec";
import { nodeVersionLines } from "../../steps/records";
import type { VersionParameters } from "../../steps/hostSteps";

/** For a node's preparation and its update. */
export function versionParameters(
  { kubernetes: { version } }: Spec,
  { kubeletVersion = version }: Entry,
): VersionParameters {
  return {
    KUBERNETES_VERSION: kubeletVersion,
    ...(kubeletVersion !== version && { CLUSTER_VERSION: version }),
  };
}

/** For the verification: the workers whose kubelets do not have the cluster's version. */
export function heldKubeletsParameter(spec: Spec): { HELD_KUBELETS?: string } {
  const held = heldPoolsOf(spec).flatMap(({ hosts, kubeletVersion }) =>
    hosts.map((name) => ({ name, version: `v${kubeletVersion}` })),
  );
  return held.length === 0 ? {} : { HELD_KUBELETS: nodeVersionLines(held) };
}
