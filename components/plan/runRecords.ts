// Keeps in the state whether a run has begun to change hosts, and whether it has ended.
import * as pulumi from "@pulumi/pulumi";

import { RecordKeeper } from "../engine/recordKeeper";
import type { RunRecord, Runs } from "./unfinished";

/** Records that a run has got this far. After a failure before that, the state keeps the former record. */
export class RunMark extends RecordKeeper {
  /** @param cluster the name of the cluster's component. */
  constructor(
    cluster: string,
    point: keyof Runs,
    record: RunRecord,
    { parent, after }: { parent: pulumi.Resource; after: readonly (pulumi.Resource | undefined)[] },
  ) {
    const dependsOn = after.filter((one) => one !== undefined);
    super("kubeadm-ha:index:Run", `${cluster}-run-${point}`, { parent, dependsOn });
    // Secrets go into the digests, from which a short one could be guessed.
    this.registerOutputs({ record: pulumi.secret(JSON.stringify(record)) });
  }
}
