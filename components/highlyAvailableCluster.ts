import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import type { HostAddress } from "../config/schema/spec";
import {
  endpointText,
  etcdEndpointsOf,
  loadBalancerOnControlPlanes,
  nodesOf,
} from "../config/facts/topology";
import { installAddons } from "./kubernetes/addons";
import { ClusterVerification } from "./kubernetes/clusterVerification";
import { ControlPlaneNode } from "./kubernetes/controlPlaneNode";
import { EtcdBackups } from "./etcd/etcdBackups";
import { EtcdCluster } from "./etcd/etcdCluster";
import type { Health } from "./kubernetes/health";
import { Hosts } from "./hosts/hosts";
import { inventoryOf, type Inventory } from "./hosts/inventory";
import { inBatches } from "./engine/batches";
import { ClusterInitialization } from "./kubernetes/clusterInitialization";
import { LoadBalancer } from "./loadBalancer/loadBalancer";
import { ClusterPki } from "./pki/clusterPki";
import { readExistingResources } from "./engine/existingResources";
import { backupSettings as renderBackupSettings } from "./etcd/render/backup";
import type { ClientAccess } from "./kubernetes/render/kubeconfig";
import { WorkerNode } from "./kubernetes/workerNode";

/** What is known of a cluster when all its resources have been registered. */
interface Created {
  readonly kubeconfig: pulumi.Output<string>;
  readonly health: pulumi.Output<Health>;
  readonly monitoring: pulumi.Output<ClientAccess> | undefined;
}

/**
 * A highly available Kubernetes cluster on hosts that exist already.
 *
 * The names of its resources begin with the component's name, so one program can create several clusters. The names are the resources'
 * identity in every state, and must not change.
 *
 * Resources in the cluster can use {@link kubeconfig}, which is known once the cluster works. `dependsOn` does not wait for that.
 */
export class HighlyAvailableCluster extends pulumi.ComponentResource {
  /** Where the Kubernetes API is reached: `https://host:port`. */
  readonly endpoint: string;
  /** An administrator's kubeconfig (secret). */
  readonly kubeconfig: pulumi.Output<string>;
  /** The names and addresses of the control planes and the workers. */
  readonly nodes: readonly HostAddress[];
  /** Where an external etcd serves the API servers; empty with stacked etcd. */
  readonly etcdEndpoints: readonly string[];
  /** What the last verification found, and when. */
  readonly health: pulumi.Output<Health>;
  /** Hosts, roles and logins. */
  readonly inventory: Inventory;
  /** How Prometheus logs in to Kubernetes' components (secret); `undefined` without the setting `monitoring`. */
  readonly monitoring: pulumi.Output<ClientAccess> | undefined;

  /** @param config a validated stack file. */
  constructor(name: string, config: ClusterConfig, opts?: pulumi.ComponentResourceOptions) {
    super("kubeadm-ha:index:HighlyAvailableCluster", name, {}, opts);
    const created = this.create(name, config);
    const { spec } = config;
    this.endpoint = `https://${endpointText(spec)}`;
    this.kubeconfig = pulumi.output(created.then(({ kubeconfig }) => kubeconfig));
    this.nodes = nodesOf(spec).map(({ name, address }) => ({ name, address }));
    this.etcdEndpoints = spec.etcd.topology === "external" ? etcdEndpointsOf(spec.etcd) : [];
    this.health = pulumi.output(created.then(({ health }) => health));
    this.inventory = inventoryOf(config);
    this.monitoring =
      spec.monitoring &&
      pulumi.output(created.then(({ monitoring }) => monitoring as pulumi.Output<ClientAccess>));
    this.registerOutputs({ endpoint: this.endpoint, health: this.health });
  }

  private async create(name: string, config: ClusterConfig): Promise<Created> {
    const { spec, backupCredentials } = config;
    const parent = { parent: this };
    await readExistingResources();

    const pki = new ClusterPki(
      name,
      {
        clusterName: spec.name,
        endpoint: endpointText(spec),
      },
      parent,
    );
    const hosts = await Hosts.create(name, { config, clusterId: pki.clusterId, ...parent });

    const loadBalancer = new LoadBalancer(
      `${name}-load-balancer`,
      { spec, hosts, caCertificate: pki.caCertificate },
      parent,
    );

    const backupSettings = backupCredentials.apply((credentials) =>
      renderBackupSettings(spec.backup, credentials),
    );
    const etcd =
      spec.etcd.topology === "stacked"
        ? undefined
        : new EtcdCluster(
            `${name}-etcd`,
            { spec, etcd: spec.etcd, pki, hosts, backupSettings },
            parent,
          );

    const cluster = new ClusterInitialization(
      name,
      { config, pki, hosts, endpointReady: loadBalancer.configured, etcd, backupSettings },
      parent,
    );

    const controlPlanes: ControlPlaneNode[] = [];
    for (const node of spec.controlPlanes) {
      const previous = controlPlanes.at(-1);
      const args = { spec: node, host: hosts.get(node), cluster, previous };
      controlPlanes.push(new ControlPlaneNode(args, parent));
    }
    const addons = installAddons(name, spec, cluster, controlPlanes);
    const { kubernetes } = spec;
    const workers = await inBatches(
      spec.workers,
      (node, earlier: readonly WorkerNode[]) => {
        const updatesAfter = earlier.at(-kubernetes.rollout.workersAtOnce);
        const args = {
          spec: node,
          host: hosts.get(node),
          cluster,
          kubernetes,
          containerd: spec.containerd,
          addons,
          updatesAfter,
        };
        return new WorkerNode(args, parent);
      },
      (worker) => worker.updated,
    );

    const verification = new ClusterVerification(
      name,
      {
        spec,
        cluster,
        nodes: [...controlPlanes, ...workers],
        addons,
        workersUpdated: workers.map(({ updated }) => updated),
        // Members are removed when no API server uses them any more.
        etcd: etcd?.reconcileMembers([cluster.controlPlanesUpdated]),
      },
      parent,
    );
    loadBalancer.verify(
      controlPlanes,
      loadBalancerOnControlPlanes(spec) ? [verification.verified] : [],
    );
    new EtcdBackups(
      `${name}-backups`,
      {
        backup: spec.backup,
        members: etcd?.members ?? controlPlanes,
        verified: verification.verified,
        restoreId: cluster.restoreId,
      },
      parent,
    );

    return {
      // Whatever uses it needs a cluster that works.
      kubeconfig: pulumi.all([pki.kubeconfig, verification.verified.id]).apply(([text]) => text),
      health: verification.health,
      monitoring: spec.monitoring && pki.monitoringAccess(),
    };
  }
}
