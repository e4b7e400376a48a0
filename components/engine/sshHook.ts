// Lets a run do work with this machine's `ssh` right before a step, and only if Pulumi runs that step.
import { AsyncResource } from "node:async_hooks";

import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import { loginOf } from "../../config/sources/logins";
import type { SshHosts } from "../ssh/runOverSsh";
import { StackAccess } from "../ssh/stackAccess";
import { hooksOption } from "./hooks";
import { valueIfKnown } from "./settle";

/**
 * Returns the options of a step before which `work` runs. If `work` fails, so does the step, and the next run tries both again.
 *
 * @param name the hook's name, which must be unique in the stack.
 */
export function withSshBefore(
  name: string,
  { parent, config }: { readonly parent: pulumi.Resource; readonly config: ClusterConfig },
  work: (hosts: SshHosts) => Promise<void>,
): pulumi.CustomResourceOptions {
  const run = async (): Promise<void> => {
    const access = new StackAccess(config, await valueIfKnown(config.sshPrivateKey));
    await work({
      arguments: (host) => access.arguments(host),
      userOf: (host) => loginOf(config, host).user,
    }).finally(() => access.remove());
  };
  return hooksOption(parent, () => {
    // In a plugin, `pulumi.log` only finds the engine in the async context that has created the cluster.
    const hook = new pulumi.ResourceHook(`kubeadm-ha-${name}`, AsyncResource.bind(run));
    return { beforeCreate: [hook], beforeUpdate: [hook] };
  });
}
