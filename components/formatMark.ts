import type * as pulumi from "@pulumi/pulumi";

import { RecordKeeper } from "./engine/recordKeeper";
import { formatType, storedFormat } from "./format";

/**
 * Records the state's format. It waits for nothing, so a run that fails has saved it, too. It is a resource of its own, because a release
 * that does not know an output drops it as soon as it registers the resource.
 */
export class FormatMark extends RecordKeeper {
  /** @param cluster the name of the cluster's component. */
  constructor(cluster: string, opts: pulumi.ComponentResourceOptions) {
    super(formatType, `${cluster}-format`, opts);
    this.registerOutputs({ format: storedFormat });
  }
}
