import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import { warningsIn } from "../steps/warnings";

export { warningsIn };

/**
 * The hook of Commands that have just run and whose output is public: it shows the warnings that their step has printed. A
 * hook, because what a step printed stays in the state, and would be warned of long after it was fixed.
 *
 * @param cluster the name of the cluster's component.
 */
export function warningHook(cluster: string): pulumi.ResourceHook {
  return new pulumi.ResourceHook(
    `kubeadm-ha-warnings-${cluster}`,
    // In the plugin, `pulumi.log` only finds the engine in the context that has created the cluster.
    AsyncResource.bind(async ({ newOutputs }: pulumi.ResourceHookArgs) => {
      for (const text of warningsIn(String(newOutputs?.["stdout"] ?? ""))) {
        await pulumi.log.warn(text);
      }
    }),
    // A warning that cannot be given is no reason to fail.
    { ignoreErrors: true },
  );
}
