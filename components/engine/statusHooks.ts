// Shows what a slow step waits for, in the step's row of Pulumi's display. The texts are fixed: showing a step's own output takes the
// Command's input `logging`, whose change would run the step again on existing clusters.
import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import type { Step } from "../steps/steps";

/** What takes the time of each slow step. Turns and removals are missing, because they print their progress themselves. */
const awaitedBy: Readonly<Partial<Record<Step | "host-key", string>>> = {
  "prepare-load-balancer": "packages",
  "prepare-etcd": "packages and etcd",
  "prepare-node": "packages and images",
  "join-etcd": "the etcd member",
  init: "the API server",
  join: "the node to join",
  "update-control-plane": "the control plane's pods",
  "update-worker": "the kubelet",
  addons: "the pod network",
  "apply-manifests": "the add-ons",
  "fetch-snapshot": "the snapshot",
  "restore-etcd": "etcd",
  "restore-control-plane": "etcd and the API server",
  verify: "the smoke test",
};

/** The hooks that set and clear the status of a cluster's slow steps. */
export class StatusHooks {
  private readonly awaitedByCommand = new Map<string, string>();
  private before?: pulumi.ResourceHook[];
  private after?: pulumi.ResourceHook[];

  /** @param cluster the name of the cluster's component. */
  constructor(private readonly cluster: string) {}

  /** Returns the hooks for the Command with this logical name; none for a quick step. */
  of(name: string, step: Step | "host-key"): pulumi.ResourceHookBinding {
    const awaited = awaitedBy[step];
    if (awaited === undefined) return {};
    this.awaitedByCommand.set(name, awaited);
    this.before ??= [
      statusHook(
        `waiting-${this.cluster}`,
        (command) => `waiting for ${this.awaitedByCommand.get(command)}`,
      ),
    ];
    // A row keeps its last status until the run ends.
    this.after ??= [statusHook(`done-${this.cluster}`, () => "done")];
    const { before, after } = this;
    return { beforeCreate: before, beforeUpdate: before, afterCreate: after, afterUpdate: after };
  }
}

function statusHook(hookName: string, textOf: (command: string) => string): pulumi.ResourceHook {
  const show = ({ name, urn }: pulumi.ResourceHookArgs): Promise<void> => {
    // `log.info` only reads the resource's URN. The Command itself would not do, because it gets its URN when the step has ended.
    const row = { urn: pulumi.output(urn) } as pulumi.Resource;
    const isEphemeral = true;
    return pulumi.log.info(textOf(name), row, undefined, isEphemeral);
  };
  // In a plugin, `pulumi.log` only finds Pulumi's engine in the async context that has created the cluster.
  return new pulumi.ResourceHook(`kubeadm-ha-${hookName}`, AsyncResource.bind(show), {
    ignoreErrors: true,
  });
}
