// What the hosts of a cluster that is taken over need beside those of a new one.
import type * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { Spec } from "../../config/schema/spec";
import type { AdoptParameter } from "../steps/hostSteps";

/** The parameter by which steps recognize a host that is to be taken over; none for other hosts. */
export function adoptParameter({ adopt }: Spec, name: string): AdoptParameter {
  const digest = new Map(Object.entries(adopt?.hosts ?? {})).get(name);
  return digest === undefined ? {} : { ADOPT: digest };
}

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
