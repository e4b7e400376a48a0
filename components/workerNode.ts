import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { NodeSpec } from "../config/schema/spec";
import { runStep } from "./engine/command";
import type { OrderedOptions } from "./engine/orderedOptions";
import { workerUpdate } from "./render/kubernetes/updateParameters";
import type { Host } from "./resources/hosts/host";
import type { Cluster } from "./resources/kubernetes/cluster";
import { afterMaintenance, joinCluster, type JoinedNode } from "./resources/kubernetes/join";

/** What a {@link WorkerNode} needs. */
export interface WorkerNodeArgs {
  /** The cluster that the worker joins. */
  readonly cluster: Cluster;
  /** The worker's entry in the stack file. */
  readonly spec: NodeSpec;
  /** The worker's machine, with its packages and images installed. */
  readonly host: Host;
  /** What the update waits for besides the join: the pod network, and the workers that come earlier in a rollout. */
  readonly updatesAfter: readonly remote.Command[];
}

/**
 * A worker. The component installs the join credential, and runs `kubeadm join` after the resources of `opts.dependsOn`. Its last step,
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
    const { cluster, spec, host } = args;

    const secretsInstalled = installJoinCredential(args, dependsOn);
    // The join deletes the credential from the host, so it must run again whenever the credential has been installed again. The output of
    // the installation changes each time, and does not contain the credential.
    const installationOutput = pulumi.unsecret(secretsInstalled.stdout);
    const { joined, uid } = joinCluster(
      cluster,
      { spec, host, secretsInstalled },
      { parent: this, dependsOn, credential: installationOutput },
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

function installJoinCredential(
  { cluster, host }: WorkerNodeArgs,
  joinsAfter: readonly pulumi.Resource[],
): remote.Command {
  return host.installSecrets("certificates-worker", cluster.pki.workerCertificates, {
    // The step runs again when one of these values changes: after a restore of etcd or a maintenance, the host may have to join again.
    runsAgainFor: {
      RESTORED: cluster.restoreId,
      AFTER_MAINTENANCE: afterMaintenance(cluster, host),
    },
    publicOutput: true,
    // Usually the credential is installed as early as possible. In a restore this step waits as long as the join does, so that a worker
    // that is down cannot interrupt the restore.
    dependsOn: cluster.spec.restore ? joinsAfter : [],
  });
}

function updateWorker(
  { cluster, spec, host, updatesAfter }: WorkerNodeArgs,
  joined: remote.Command,
  parent: WorkerNode,
): remote.Command {
  const updateArgs = workerUpdate(cluster.settings, spec, cluster.pki.keys);
  // The kubelet may restart, so the step runs in a turn. `turns.take` waits for the listed Commands, checks the worker's applications, and
  // drains the worker if necessary. It then calls the function with the resources that the step must wait for.
  return cluster.turns.take(host, "update", [joined, ...updatesAfter], (dependsOn) =>
    runStep(host, "update-worker", { ...updateArgs, parent, dependsOn }),
  );
}
