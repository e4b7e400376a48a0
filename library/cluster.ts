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
import type { HighlyAvailableClusterArgs } from "./args";
import { configOfArgs } from "./configOfArgs";
import { refuseLossOfEtcd } from "./quorum";

/**
 * A highly available Kubernetes cluster on Linux hosts that are reachable by SSH, which the same program may create.
 *
 * `dependsOn: [cluster]` and {@link kubeconfig} wait until the cluster works. The component's name is a part of the names of all its
 * resources, so it cannot change. A run refuses a new name for the same machines, because Pulumi would erase them.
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

  private readonly registered: Promise<unknown>;

  constructor(
    name: string,
    args: HighlyAvailableClusterArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    // `super` gets no inputs, because Pulumi would store the arguments in the state, including the secrets.
    super(clusterType, name, {}, clusterOptions(opts));
    // A constructor cannot await, so the resources are registered in the background. `throwPlainly` lets Pulumi show a refusal unchanged.
    const registered = register(name, args, this).catch(throwPlainly);
    this.registered = registered;
    // Each output waits for that registration. In a preview, a value may contain a placeholder for an address that is not known yet, and
    // `withoutPlaceholders` then makes the whole output unknown.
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

  /** `dependsOn` waits for this method before it looks for the component's resources. */
  protected override async initialize(): Promise<void> {
    // `super` calls this method before the constructor has set `registered`. The first `await` lets the constructor finish.
    await Promise.resolve();
    await this.registered;
  }
}

async function register(
  name: string,
  args: HighlyAvailableClusterArgs,
  parent: pulumi.Resource,
): Promise<CreatedCluster & ClusterAddresses & { readonly inventory: Inventory }> {
  const [config, state] = await Promise.all([configOfArgs(name, args), readState(name, parent)]);
  refuseLossOfEtcd(name, state, config);
  const created = await createCluster(name, config, state, parent);
  return { ...created, ...clusterAddressesOf(config), inventory: inventoryOf(config) };
}
