import type * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { Spec } from "../../config/schema/spec";

/**
 * Carries the setting `protect` from before the first change of a host, whereas `protectCluster` only comes at the end of a run that has
 * succeeded. Pulumi deletes no claim, and so cleans no host, before this resource.
 *
 * @param name that of the cluster's component.
 */
export function protectAdopted(
  name: string,
  { protect }: Spec,
  claims: readonly pulumi.Resource[],
  parent: pulumi.Resource,
): pulumi.Resource {
  return new random.RandomId(
    `${name}-adoption`,
    { byteLength: 4 },
    { parent, protect, dependsOn: [...claims], ignoreChanges: ["*"] },
  );
}
