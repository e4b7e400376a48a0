// The resources of a host whose deletion runs something on it.
import type { remote } from "@pulumi/command";

import type { StepOptions } from "../engine/command";
import { isInState } from "../engine/existingResources";
import { registerClaim, registerMonitoring, registerTeardown } from "../engine/hostCommands";
import { targetOf, type HostArgs } from "./hostArgs";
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
  if (target.isOutOfReach ? !isInState(name) : spec.monitoring === undefined) return undefined;
  const parameters = monitoringParameters(args.host, args.role, spec);
  return registerMonitoring(name, target, parameters, teardown, options);
}
