import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { createCluster } from "./createCluster";
import { clusterOptions } from "./engine/clusterOptions";
import { throwPlainly } from "./engine/plainError";
import { readState } from "./engine/readState";
import { clusterAddressesOf, inventoryOf } from "./resources/hosts/inventory";
import type { CreatedCluster } from "./resources/run/endRun";
import type { ClientAccess, Health, Inventory, NodeAddress } from "./state/outputs";
import { clusterType } from "./state/urns";

/**
 * The cluster of a stack file. The constructor reads what earlier runs have done, and `createCluster` then registers all resources.
 *
 * A stack file has all addresses, so they are plain values here. Programs that pass arguments, which may be Outputs, use
 * `HighlyAvailableCluster` of library/cluster.ts instead. Both create the same resources.
 *
 * One program can create several clusters. {@link kubeconfig} only resolves once the cluster works. A resource with this component in its
 * `dependsOn` waits just as long.
 */
export class StackFileCluster extends pulumi.ComponentResource {
  /** Where the Kubernetes API is reached: `https://host:port`. */
  readonly endpoint: string;
  /** An administrator's kubeconfig (secret). */
  readonly kubeconfig: pulumi.Output<string>;
  /** The names and addresses of the control plane nodes and the workers. */
  readonly nodes: readonly NodeAddress[];
  /** Where an external or existing etcd serves the API servers; empty with stacked etcd. */
  readonly etcdEndpoints: readonly string[];
  /** What the last smoke test found, and when. */
  readonly health: pulumi.Output<Health>;
  /** Hosts, roles and logins. */
  readonly inventory: Inventory;
  /** How Prometheus logs in to Kubernetes' components (secret); `undefined` without the setting `monitoring`. */
  readonly monitoring: pulumi.Output<ClientAccess> | undefined;

  private readonly created: Promise<CreatedCluster>;

  /** @param config a validated stack file. */
  constructor(name: string, config: ClusterConfig, opts?: pulumi.ComponentResourceOptions) {
    super(clusterType, name, {}, clusterOptions(opts));
    // `throwPlainly` rethrows an error so that Pulumi prints just its message.
    const created = readState(name, this)
      .then((state) => createCluster(name, config, state, this))
      .catch(throwPlainly);
    this.created = created;
    const { endpoint, nodes, etcdEndpoints } = clusterAddressesOf(config);
    this.endpoint = endpoint;
    this.kubeconfig = pulumi.output(created.then(({ kubeconfig }) => kubeconfig));
    this.nodes = nodes;
    this.etcdEndpoints = etcdEndpoints;
    this.health = pulumi.output(created.then(({ health }) => health));
    this.inventory = inventoryOf(config);
    // With the setting `monitoring`, `createCluster` always returns this output, so the cast is safe.
    this.monitoring =
      config.spec.monitoring &&
      pulumi.output(created.then(({ monitoring }) => monitoring as pulumi.Output<ClientAccess>));
    this.registerOutputs({ endpoint: this.endpoint, health: this.health });
  }

  /** Pulumi awaits this method before it collects the component's resources for a `dependsOn`. By then they must all be registered. */
  protected override async initialize(): Promise<void> {
    // `super` calls this method before the constructor has set any field. The first `await` lets the constructor finish.
    await Promise.resolve();
    await this.created;
  }
}
