// Chooses the pod network that `kubeadm-ha init` proposes: Cilium, or flannel if a node's kernel cannot run Cilium.
import { coerce, satisfies } from "semver";
import { z } from "zod";

import { ciliumKernel } from "../../../config/constants/cilium";
import { isKubernetesNode } from "../../../config/facts/topology";
import type { Overrides } from "./overrides";
import type { SurveyedHost } from "./survey";

/** The nodes whose kernels are too old for Cilium, or lack BTF, the type information that Cilium's eBPF programs need. */
export function unfitForCilium(hosts: readonly SurveyedHost[]): readonly SurveyedHost[] {
  return hosts.filter(
    ({ role, facts: { kernel, hasBtf } }) =>
      isKubernetesNode(role) && !(hasBtf && satisfies(coerce(kernel) ?? "", `>=${ciliumKernel}`)),
  );
}

/** The pod network that the user has chosen, or else the proposal for these hosts. */
export function podNetworkFor(hosts: readonly SurveyedHost[], overrides: Overrides): string {
  const proposal = unfitForCilium(hosts).length > 0 ? "flannel" : "cilium";
  return overrides.get("network.cni.plugin", z.string()) ?? proposal;
}
