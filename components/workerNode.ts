import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { NodeSpec } from "../config/schema/spec";
import { runStep } from "./engine/command";
import type { OrderedOptions } from "./engine/orderedOptions";
import { workerUpdate } from "./render/kubernetes/updateParameters";
import type { Host } from "./resources/hosts/host";
import type { Cluster } from "./resources/kubernetes/cluster";
import { joinCluster, type JoinedNode } from "./resources/kubernetes/join";

/** What a {@link WorkerNode} needs. */
export interface WorkerNodeArgs {
  /** The cluster that the worker joins. */
  readonly cluster: Cluster;
  /** The worker's entry in the stack file. */
  readonly spec: NodeSpec;
  /** The worker's machine, with its packages and images installed. */
  readonly host: Host;
  /** The kubeconfig with which the worker joins (secret); `undefined` for a member that has never needed one of its own. */
  readonly credential: pulumi.Input<string | undefined>;
  /** What the update waits for besides the join: the pod network, and the workers that come earlier in a rollout. */
  readonly updatesAfter: readonly remote.Command[];
}

/**
 * A worker. The component installs the CA's certificate, and runs `kubeadm join` after the resources of `opts.dependsOn`. Its last step,
 * `update`, applies the stack file's version and settings to the kubelet and containerd, in this run and after each later change.
 */
export class WorkerNode extends pulumi.ComponentResource implements JoinedNode {
  readonly spec: NodeSpec;
  readonly host: Host;
  /** The join, which does nothing on a host that is a member already. */
  readonly joined: remote.Command;
  /** The UID of the worker's Node object. */
  readonly uid: pulumi.Output<string>;
  /** The last Command of the update. The next worker of a rollout depends on this Command. */
  readonly updated: remote.Command;

  constructor(name: string, args: WorkerNodeArgs, { dependsOn, ...opts }: OrderedOptions) {
    super("kubeadm-ha:index:WorkerNode", name, {}, opts);
    const { cluster, spec, host, credential } = args;

    const secretsInstalled = host.installSecrets(
      "certificates-worker",
      { CA_CERTIFICATE: cluster.pki.caCertificate },
      // In a restore this step waits as long as the join does, so that a worker that is down cannot interrupt the restore.
      { dependsOn: cluster.spec.restore ? dependsOn : [] },
    );
    const { joined, uid } = joinCluster(
      cluster,
      { spec, host, secretsInstalled },
      { parent: this, dependsOn, credential },
    );
    const updated = updateWorker(args, joined, this);

    this.spec = spec;
    this.host = host;
    this.joined = joined;
    this.uid = uid;
    this.updated = updated;
    this.registerOutputs();
  }
}

function updateWorker(
  { cluster, spec, host, updatesAfter }: WorkerNodeArgs,
  joined: remote.Command,
  parent: WorkerNode,
): remote.Command {
  const updateArgs = workerUpdate(cluster.settings, spec, cluster.pki.keys);
  // The kubelet may restart, so the step runs in a turn.
  return cluster.turns.take(host, "update", [joined, ...updatesAfter], (dependsOn) =>
    runStep(host, "update-worker", { ...updateArgs, parent, dependsOn }),
  );
}
