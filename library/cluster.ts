// The component that users create in their own Pulumi programs. It takes the settings of a stack file as arguments, and
// components/createCluster.ts registers the resources.
import * as pulumi from "@pulumi/pulumi";

import { createCluster } from "../components/createCluster";
import { clusterOptions } from "../components/engine/clusterOptions";
import { withoutPlaceholders } from "../components/engine/placeholders";
import { throwPlainly } from "../components/engine/plainError";
import { readState } from "../components/engine/readState";
import {
  clusterAddressesOf,
  inventoryOf,
  type ClusterAddresses,
} from "../components/resources/hosts/inventory";
import type { CreatedCluster } from "../components/resources/run/endRun";
import type { ClientAccess, Health, Inventory, NodeAddress } from "../components/state/outputs";
import { clusterType } from "../components/state/urns";
import { requireNodeVersion } from "../config/common/nodeVersion";
import type { HighlyAvailableClusterArgs } from "./args";
import { configOfArgs } from "./configOfArgs";
import { refuseLossOfEtcd } from "./quorum";

/**
 * A highly available Kubernetes cluster on Linux hosts that are reachable by SSH, which the same program may create.
 *
 * `dependsOn: [cluster]` and {@link kubeconfig} wait until the cluster works.
 *
 * The component's name cannot change, because it is a part of the names of all its resources. Pulumi would delete the resources with the
 * old names, and so erase the hosts. A run therefore refuses a new name for the same machines.
 */
export class HighlyAvailableCluster extends pulumi.ComponentResource {
  /** Where the Kubernetes API is reached: `https://host:port`. */
  readonly endpoint: pulumi.Output<string>;
  /** An administrator's kubeconfig (secret). */
  readonly kubeconfig: pulumi.Output<string>;
  /** The names and addresses of the control plane nodes and the workers. */
  readonly nodes: pulumi.Output<NodeAddress[]>;
  /** Where an external or existing etcd serves the API servers; empty with stacked etcd. */
  readonly etcdEndpoints: pulumi.Output<string[]>;
  /** What the last smoke test found, and when. */
  readonly health: pulumi.Output<Health>;
  /** Hosts, roles and logins. */
  readonly inventory: pulumi.Output<Inventory>;
  /** How Prometheus logs in to Kubernetes' components (secret); `undefined` without the argument `monitoring`. */
  readonly monitoring: pulumi.Output<ClientAccess | undefined>;

  /** Resolves when all resources of the cluster have been registered with Pulumi. */
  private readonly registered: Promise<unknown>;

  constructor(
    name: string,
    args: HighlyAvailableClusterArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    // `super` gets no inputs, because Pulumi would store the arguments in the state, including the secrets.
    super(clusterType, name, {}, clusterOptions(opts));
    // A constructor cannot await, so the resources are registered in the background. `throwPlainly` rethrows an error in a form that
    // Pulumi prints without a stack trace, and without words of its own.
    const registered = register(name, args, this).catch(throwPlainly);
    this.registered = registered;
    // Each output waits for that registration. A preview may not know a machine's address yet, and the cluster is then built with a
    // placeholder in its place. `withoutPlaceholders` makes an output unknown if its value contains such a placeholder.
    const output = <T>(
      pick: (cluster: Awaited<typeof registered>) => pulumi.Input<T>,
    ): pulumi.Output<T> =>
      pulumi.output(
        registered.then((cluster) => withoutPlaceholders(pick(cluster))),
      ) as pulumi.Output<T>;
    this.endpoint = output(({ endpoint }) => endpoint);
    this.kubeconfig = output(({ kubeconfig }) => kubeconfig);
    this.nodes = output(({ nodes }) => nodes);
    this.etcdEndpoints = output(({ etcdEndpoints }) => etcdEndpoints);
    this.health = output(({ health }) => health);
    this.inventory = output(({ inventory }) => inventory);
    this.monitoring = output(({ monitoring }) => monitoring);
    this.registerOutputs({ endpoint: this.endpoint, health: this.health });
  }

  /** Pulumi awaits this method before it looks for the component's resources. That makes `dependsOn: [cluster]` find all of them. */
  protected override async initialize(): Promise<void> {
    // `super` calls this method before the constructor has set `registered`. The first `await` lets the constructor finish.
    await Promise.resolve();
    await this.registered;
  }
}

/** Validates the arguments, reads what earlier runs have left in Pulumi's state, and registers the cluster's resources. */
async function register(
  name: string,
  args: HighlyAvailableClusterArgs,
  parent: pulumi.Resource,
): Promise<CreatedCluster & ClusterAddresses & { readonly inventory: Inventory }> {
  requireNodeVersion();
  const [config, state] = await Promise.all([configOfArgs(name, args), readState(name, parent)]);
  // This refuses a run in which the program replaces so many machines that etcd would be lost.
  refuseLossOfEtcd(name, state, config);
  const created = await createCluster(name, config, state, parent);
  return { ...created, ...clusterAddressesOf(config), inventory: inventoryOf(config) };
}
