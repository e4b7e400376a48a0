import * as pulumi from "@pulumi/pulumi";

import { inheritHooks } from "./hooks";
import { withOutputsForUserMocks } from "./outputsForUserMocks";
import { hidePlaceholders } from "./placeholders";

/** The options of a cluster's component: the caller's options, and the transformations that all its resources inherit. */
export function clusterOptions(
  opts?: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
  return pulumi.mergeOptions(opts, {
    transformations: [inheritHooks, hidePlaceholders, withOutputsForUserMocks],
  });
}
