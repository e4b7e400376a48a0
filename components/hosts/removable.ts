// The resources of a host whose deletion runs something on it.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { StepOptions } from "../engine/command";
import { registerClaim, registerMonitoring, registerTeardown } from "../engine/hostCommands";
import { hasStep, targetOf, type HostArgs } from "./hostArgs";
import type { Machine } from "./machine";
import { monitoringParameters } from "./monitoring";
import { hasRegistries } from "./registries";

/** Deletions run without the program and its hooks, so the plugin itself has to retry connections. */
const retriesWithoutHooks = 10;

/** Registers what cleans a host when its entry leaves the stack file. */
export function teardownOf(
  resourceName: string,
  args: HostArgs,
  options: StepOptions,
): remote.Command {
  const { host, role, clusterId } = args;
  const target = targetOf(args, retriesWithoutHooks);
  return registerTeardown(
    `${resourceName}-teardown`,
    target,
    {
      HOST_NAME: host.name,
      ROLE: role,
      CLUSTER_ID: clusterId,
      LOGIN_USER: target.host.login.user,
    },
    { ...options, hasRegistries: hasRegistries(resourceName, args) },
  );
}

/** Registers the stack's claim on a host, which keeps a replaced teardown from cleaning it. */
export function claimOf(
  resourceName: string,
  args: HostArgs,
  options: StepOptions,
): remote.Command {
  const target = targetOf(args, retriesWithoutHooks);
  return registerClaim(`${resourceName}-claim`, target, { CLUSTER_ID: args.clusterId }, options);
}

/** What a host has before anything is changed on it. */
export interface Claimed {
  readonly teardown: remote.Command;
  readonly claim: remote.Command;
}

/** Registers a machine's teardown and the claim on it. @param hostsReady all machines have passed their checks. */
export function claimMachine(parent: Machine, hostsReady: pulumi.Resource): Claimed {
  const { resourceName: name, args } = parent;
  const teardown = teardownOf(name, args, { parent, dependsOn: [hostsReady] });
  return { teardown, claim: claimOf(name, args, { parent, dependsOn: [teardown] }) };
}

/**
 * What makes the host readable for Prometheus; `undefined` without the setting. If nothing may contact the host now, it keeps what it has:
 * the deletion of this resource would run on it.
 */
export function monitoringOf(
  resourceName: string,
  args: HostArgs,
  teardown: remote.Command,
  options: StepOptions,
): remote.Command | undefined {
  const name = `${resourceName}-monitoring`;
  const target = targetOf(args, retriesWithoutHooks);
  const { spec } = args.config;
  const isWanted = target.isOutOfReach
    ? hasStep(args, resourceName, "monitoring")
    : spec.monitoring !== undefined;
  if (!isWanted) return undefined;
  const parameters = monitoringParameters(args.host, args.role, spec);
  return registerMonitoring(name, target, parameters, teardown, options);
}
