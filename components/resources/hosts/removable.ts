// The resources of a host whose deletion runs something on it, and what keeps Pulumi from running that.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { Spec } from "../../../config/schema/spec";
import type { StepOptions, StepSite } from "../../engine/command";
import { registerClaim, registerMonitoring, registerTeardown } from "../../engine/hostCommands";
import { monitoringParameters } from "../../render/hosts/monitoring";
import { hasStep, targetOf, type HostArgs } from "./hostArgs";
import { hostType, type Machine } from "./machine";
import { hasRegistries } from "./registries";

/** A host's entry, under the name that its resources have. A superseded host has another name than the entry. */
type NamedHost = Pick<Machine, "resourceName" | "args">;

/** Deletions run without the program and its hooks, so the plugin itself has to retry connections. */
function deletionSiteOf({ resourceName, args }: NamedHost): StepSite {
  const retriesWithoutHooks = 10;
  return { resourceName, target: targetOf(args, retriesWithoutHooks) };
}

/** What a host has before anything is changed on it. */
export interface Claimed {
  /** Cleans the host when its entry leaves the stack file. */
  readonly teardown: remote.Command;
  /** Keeps a replaced teardown from cleaning the host. */
  readonly claim: remote.Command;
}

/** Registers a host's teardown and the claim on it. @param hostsReady all machines have passed their checks. */
export function claimMachine(
  parent: NamedHost & pulumi.Resource,
  hostsReady: pulumi.Resource,
  options?: pulumi.CustomResourceOptions,
): Claimed {
  const site = deletionSiteOf(parent);
  const { role, clusterId } = parent.args;
  const teardown = registerTeardown(site, {
    parameters: { ROLE: role, CLUSTER_ID: clusterId, LOGIN_USER: site.target.host.login.user },
    hasRegistries: hasRegistries(parent.resourceName, parent.args),
    parent,
    dependsOn: [hostsReady],
    options,
  });
  const parameters = { CLUSTER_ID: clusterId };
  const claim = registerClaim(site, { parameters, parent, dependsOn: [teardown], options });
  return { teardown, claim };
}

/**
 * What makes the host readable for Prometheus; `undefined` without the setting. If nothing may contact the host now, it keeps what it has:
 * the deletion of this resource would run on it.
 */
export function monitoringOf(
  parent: NamedHost & pulumi.Resource,
  teardown: remote.Command,
  options: Pick<StepOptions, "dependsOn" | "options">,
): remote.Command | undefined {
  const { resourceName, args } = parent;
  const site = deletionSiteOf(parent);
  const { spec } = args.config;
  const isWanted = site.target.isOutOfReach
    ? hasStep(args, resourceName, "monitoring")
    : spec.monitoring !== undefined;
  if (!isWanted) return undefined;
  const parameters = monitoringParameters(args.host, args.role, spec);
  return registerMonitoring(site, { parameters, parent, ...options }, teardown);
}

/**
 * A machine that is permanently lost, under its old name: nothing contacts it, and its teardown is dropped instead of run. Its other
 * resources leave the state with this run.
 */
export class LostHost extends pulumi.ComponentResource {
  constructor(
    readonly resourceName: string,
    readonly args: HostArgs,
    hostsReady: pulumi.Resource,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(hostType, resourceName, {}, opts);
    const dropped = { retainOnDelete: true };
    const { teardown, claim } = claimMachine(this, hostsReady, dropped);
    monitoringOf(this, teardown, { dependsOn: [claim], options: dropped });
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
