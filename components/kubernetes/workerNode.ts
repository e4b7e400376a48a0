import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { NodeSpec } from "../../config/schema/spec";
import { inBatches } from "../engine/batches";
import { runStep, type StepOptions } from "../engine/command";
import type { Host } from "../hosts/host";
import { rolloutOrder } from "../turns/order";
import { afterMaintenance } from "./afterMaintenance";
import type { Cluster } from "./cluster";
import { joinCluster, type JoinedNode } from "./join";
import { workerUpdate } from "./render/updateParameters";

/** What the steps of a {@link WorkerNode} wait for. */
export interface WorkerOrder {
  readonly joinsAfter: remote.Command;
  readonly updatesAfter: readonly remote.Command[];
}

/** A worker: it gets its secrets, joins, and is updated. */
export class WorkerNode extends pulumi.ComponentResource implements JoinedNode {
  readonly host: Host;
  readonly joined: remote.Command;
  readonly uid: pulumi.Output<string>;
  /** Its kubelet and containerd have the version and the settings of the stack file, and its turn has ended. */
  readonly updated: remote.Command;

  constructor(
    cluster: Cluster,
    readonly spec: NodeSpec,
    { joinsAfter, updatesAfter }: WorkerOrder,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const host = cluster.hosts.get(spec);
    super("kubeadm-ha:index:WorkerNode", host.resourceName, {}, opts);
    this.host = host;
    const { workerCertificates } = cluster.pki;
    const secretsInstalled = host.installSecrets("certificates-worker", workerCertificates, {
      // After a restore or a maintenance the host may have to join again.
      runsAgainFor: { RESTORED: cluster.restoreId, ...afterMaintenance(cluster, host) },
      publicOutput: true,
      // A worker that is down must not interrupt a restore.
      dependsOn: [cluster.spec.restore && joinsAfter],
    });
    const { joined, uid } = joinCluster(
      cluster,
      { spec, host, secretsInstalled },
      { parent: this, after: [joinsAfter], credential: pulumi.unsecret(secretsInstalled.stdout) },
    );
    this.joined = joined;
    this.uid = uid;
    this.updated = cluster.turns.take(host, "update", [joined, ...updatesAfter], (after) =>
      this.update(cluster, after),
    );
    this.registerOutputs();
  }

  private update({ settings, pki }: Cluster, dependsOn: StepOptions["dependsOn"]): remote.Command {
    const { resourceName, target } = this.host;
    const { parameters, runsAgainFor } = workerUpdate(settings, this.spec, pki.keys);
    const options = { parent: this, runsAgainFor, dependsOn };
    return runStep(`${resourceName}-update`, "update-worker", target, parameters, options);
  }
}

/** Registers the workers of the stack file. All join at the same time, and are updated in the order of a rollout. */
export function addWorkers(
  cluster: Cluster,
  { joinsAfter, updatesAfter }: WorkerOrder,
  opts: pulumi.ComponentResourceOptions,
): Promise<WorkerNode[]> {
  const { workers } = cluster.spec;
  const order = rolloutOrder(cluster.spec, workers);
  const updated = new Map<string, remote.Command>();
  return inBatches(
    workers,
    (node) => {
      const earlier = order.get(node.name)?.flatMap((name) => updated.get(name) ?? []) ?? [];
      const after = { joinsAfter, updatesAfter: [...updatesAfter, ...earlier] };
      const worker = new WorkerNode(cluster, node, after, opts);
      updated.set(node.name, worker.updated);
      return worker;
    },
    (worker) => worker.updated,
  );
}
