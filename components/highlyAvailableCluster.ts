import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import type { HostAddress } from "../config/schema/spec";
import { endpointText, etcdEndpointsOf, nodesOf } from "../config/facts/topology";
import { readExistingResources } from "./engine/existingResources";
import { outputOf } from "./engine/printed";
import { EtcdBackups } from "./etcd/etcdBackups";
import { EtcdCluster } from "./etcd/etcdCluster";
import { backupSettings as renderBackupSettings } from "./etcd/render/backup";
import { Hosts } from "./hosts/hosts";
import { inventoryOf, type Inventory } from "./hosts/inventory";
import { installAddons } from "./kubernetes/addons";
import { clusterOn } from "./kubernetes/cluster";
import { ControlPlanes } from "./kubernetes/controlPlanes";
import { parseHealth, type Health } from "./kubernetes/health";
import { initializeCluster } from "./kubernetes/initialize";
import { checkMembers, reconcileMembers } from "./kubernetes/members";
import type { ClientAccess } from "./pki/render/kubeconfig";
import { restoreCluster } from "./kubernetes/restore";
import { protectCluster, verifyCluster } from "./kubernetes/verify";
import { addWorkers } from "./kubernetes/workerNode";
import { LoadBalancer } from "./loadBalancer/loadBalancer";
import { ClusterPki } from "./pki/clusterPki";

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

  /** The order of a run. Each part waits for the Commands that it is given, and for nothing else. */
  private async create(name: string, config: ClusterConfig): Promise<Created> {
    const { spec } = config;
    const opts = { parent: this };
    const backupSettings = config.backupCredentials.apply((credentials) =>
      renderBackupSettings(spec.backup, credentials),
    );
    await readExistingResources();

    // Kubernetes needs keys, prepared hosts, an endpoint and etcd.
    const pki = new ClusterPki(
      name,
      { clusterName: spec.name, endpoint: endpointText(spec) },
      opts,
    );
    const hosts = await Hosts.create(name, { config, clusterId: pki.clusterId, ...opts });
    const loadBalancer = new LoadBalancer(`${name}-load-balancer`, { spec, hosts, pki }, opts);
    const etcd =
      spec.etcd.topology === "external"
        ? new EtcdCluster(
            `${name}-etcd`,
            { spec, etcd: spec.etcd, pki, hosts, backupSettings },
            opts,
          )
        : undefined;
    const endpointReady = loadBalancer.configured;
    const cluster = clusterOn(name, { config, pki, hosts, endpointReady, etcd }, opts);

    // The cluster is created or restored, and its control planes get the version and the settings of the stack file.
    const controlPlanes = new ControlPlanes(cluster, backupSettings, opts);
    const initialized = initializeCluster(cluster, controlPlanes.first);
    const restored = restoreCluster(cluster, controlPlanes.all, initialized);
    const checked = checkMembers(cluster, controlPlanes.first, [initialized, restored]);
    const updated = controlPlanes.update(checked);

    // New nodes join, and the workers are updated.
    const joined = controlPlanes.join(updated);
    const addons = installAddons(cluster, joined);
    const workers = await addWorkers(
      cluster,
      { joinsAfter: updated, updatesAfter: [addons] },
      opts,
    );

    // Members that have left the stack file are removed. Those of etcd go when no API server uses them any more.
    const members = { first: controlPlanes.first.host, nodes: [...joined, ...workers], checked };
    const reconciled = {
      nodes: reconcileMembers(cluster, members, [...workers.map((one) => one.updated), addons]),
      etcd: etcd?.reconcileMembers([updated]),
    };

    // The run proves that the cluster works, and that it has backups.
    const verified = verifyCluster(cluster, members, reconciled);
    loadBalancer.verify(joined, verified);
    new EtcdBackups(`${name}-backups`, { spec, members: etcd?.members ?? joined, verified }, opts);
    protectCluster(cluster, verified);

    return {
      // Whatever uses the kubeconfig needs a cluster that works.
      kubeconfig: pulumi.all([pki.kubeconfig, verified.id]).apply(([text]) => text),
      health: outputOf(verified).apply(parseHealth),
      monitoring: spec.monitoring && pki.monitoringAccess(),
    };
  }
}
