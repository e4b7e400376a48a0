// The resources of a host whose deletion runs something on it, and what keeps Pulumi from running that.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { Spec } from "../../../config/schema/spec";
import type { StepOptions } from "../../engine/command";
import { registerClaim, registerMonitoring, registerTeardown } from "../../engine/hostCommands";
import { monitoringParameters } from "../../render/hosts/monitoring";
import { hasStep, targetOf, type HostArgs } from "./hostArgs";
import { hostType, type Machine } from "./machine";
import { hasRegistries } from "./registries";

/** Deletions run without the program and its hooks, so the plugin itself has to retry connections. */
const retriesWithoutHooks = 10;

/** Registers what cleans a host when its entry leaves the stack file. */
export function teardownOf(
  resourceName: string,
  args: HostArgs,
  options: StepOptions,
): remote.Command {
  const { role, clusterId } = args;
  const target = targetOf(args, retriesWithoutHooks);
  return registerTeardown(
    `${resourceName}-teardown`,
    target,
    { ROLE: role, CLUSTER_ID: clusterId, LOGIN_USER: target.host.login.user },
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
