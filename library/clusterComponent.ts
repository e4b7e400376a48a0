import * as pulumi from "@pulumi/pulumi";

import { clusterOptions } from "../components/engine/clusterOptions";
import { withoutPlaceholders } from "../components/engine/placeholders";
import { throwPlainly } from "../components/engine/plainError";
import type { ClusterOutputs } from "../components/resources/run/clusterOutputs";
import type { ClientAccess, Health, Inventory, NodeAddress } from "../components/state/outputs";
import { clusterType } from "../components/state/urns";

/** The parent of all resources of a cluster, whether its settings come from a stack file or from a program's arguments. */
export class ClusterComponent extends pulumi.ComponentResource {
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
  /** How Prometheus logs in to Kubernetes' components (secret); `undefined` without the setting `monitoring`. */
  readonly monitoring: pulumi.Output<ClientAccess | undefined>;

  /** Resolves when all resources of the cluster have been registered with Pulumi. */
  private readonly registered: Promise<unknown>;

  /** @param register registers the cluster's resources. A constructor cannot await, so that happens in the background. */
  constructor(
    name: string,
    register: (parent: pulumi.Resource) => Promise<ClusterOutputs>,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    // `super` gets no inputs, because Pulumi would store the settings in the state, including the secrets.
    super(clusterType, name, {}, clusterOptions(opts));
    const registered = register(this).catch(throwPlainly);
    this.registered = registered;
    // A preview may not know a machine's address yet, and the cluster is then built with a placeholder, which no output may show.
    const output = <T>(pick: (cluster: ClusterOutputs) => pulumi.Input<T>): pulumi.Output<T> =>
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
