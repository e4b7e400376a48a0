import * as pulumi from "@pulumi/pulumi";

import type { HostArgs } from "./hostArgs";
import { hostType } from "./machine";
import { claimOf, monitoringOf, teardownOf } from "./removable";

/**
 * A machine that is permanently lost, under its old name: nothing contacts it, and its teardown is dropped instead of run. Its other
 * resources leave the state with this run.
 */
export class LostHost extends pulumi.ComponentResource {
  constructor(
    name: string,
    args: HostArgs,
    hostsReady: pulumi.Resource,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(hostType, name, {}, opts);
    const dropped = { retainOnDelete: true };
    const teardown = teardownOf(name, args, {
      parent: this,
      dependsOn: [hostsReady],
      options: dropped,
    });
    const claim = claimOf(name, args, { parent: this, dependsOn: [teardown], options: dropped });
    monitoringOf(name, args, teardown, { parent: this, dependsOn: [claim], options: dropped });
    this.registerOutputs();
  }
}
