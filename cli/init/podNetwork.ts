import { coerce, satisfies } from "semver";

import { ciliumKernel } from "../../config/facts/cilium";
import { isKubernetesNode } from "../../config/facts/topology";
import type { SurveyedHost } from "../setup/survey";

/** The nodes whose kernels cannot run Cilium. `init` proposes flannel if there is one. */
export function unfitForCilium(hosts: readonly SurveyedHost[]): readonly SurveyedHost[] {
  return hosts.filter(
    ({ role, facts: { kernel, hasBtf } }) =>
      isKubernetesNode(role) && !(hasBtf && satisfies(coerce(kernel) ?? "", `>=${ciliumKernel}`)),
  );
}
