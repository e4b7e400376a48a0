// Registers the Commands that run something on a host when Pulumi deletes them: the teardown, the claim and the monitoring step.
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

/** A host's settings (`args`), and the prefix of its resources' names, such as `cluster-w1`. */
type NamedHost = Pick<Machine, "resourceName" | "args">;

/**
 * Returns the host's name and connection for a Command with a `delete`. Other Commands leave the retry of a failed connection to our
 * resource hooks. The hooks cannot retry a deletion, so here Pulumi's command plugin does the retries.
 */
function deletionSiteOf({ resourceName, args }: NamedHost): StepSite {
  const retriesWithoutHooks = 10;
  return { resourceName, target: targetOf(args, retriesWithoutHooks) };
}

/** The two Commands that a host must have before anything is changed on it. */
export interface ClaimedHost {
  /** The deletion of this Command erases the host, when its entry leaves the stack file. */
  readonly teardown: remote.Command;
  /** This Command keeps the host from being erased when Pulumi only replaces the teardown. */
  readonly claim: remote.Command;
}

/**
 * Registers a host's teardown and its claim.
 *
 * @param parent the host's component.
 * @param hostsReady a resource that is only done when all machines have passed their preflights.
 * @param options further resource options for both Commands.
 */
export function claimMachine(
  parent: NamedHost & pulumi.Resource,
  hostsReady: pulumi.Resource,
  options?: pulumi.CustomResourceOptions,
): ClaimedHost {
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
 * Registers the step that lets Prometheus read the host's metrics. Returns `undefined` without the setting `monitoring`.
 * For a host that must not be contacted (`isOutOfReach`), the state decides instead of the setting: an existing step is kept, because its
 * deletion would run on the host.
 */
export function configureMonitoring(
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
 * A machine that is permanently lost (`gone: true`). Nothing contacts it. Only its Commands with a `delete` are registered, and they get
 * `retainOnDelete`, so that a later run drops them from the state without running them. Its other resources leave the state in this run.
 */
export class LostHost extends pulumi.ComponentResource {
  constructor(
    readonly resourceName: string,
    readonly args: HostArgs,
    hostsReady: pulumi.Resource,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(hostType, resourceName, {}, opts);
    const withoutDeletion = { retainOnDelete: true };
    const { teardown, claim } = claimMachine(this, hostsReady, withoutDeletion);
    configureMonitoring(this, teardown, { dependsOn: [claim], options: withoutDeletion });
    this.registerOutputs();
  }
}

/**
 * Makes the setting `protect` effective during a takeover, before the first host is changed. Usually `protectCluster` does that, but only
 * at the end of a successful run.
 *
 * The resource is a random id whose value is not used. It depends on all claims, and Pulumi cannot delete what a protected resource
 * depends on. So the claims stay, and no host is erased.
 *
 * @param name the name of the cluster's component.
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
