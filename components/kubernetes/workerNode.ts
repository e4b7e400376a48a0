import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { Spec } from "../../config/schema/spec";
import { ClusterNode, type ClusterNodeArgs } from "./clusterNode";
import { runStep } from "../engine/command";
import { containerdConfig } from "./render/containerd";
import { imagesConfiguration, kubeletArguments, kubeletConfiguration } from "./render/kubeadm";
import { yamlDocument } from "../text/yaml";

/** What a {@link WorkerNode} needs. */
export interface WorkerArgs extends ClusterNodeArgs {
  readonly kubernetes: Spec["kubernetes"];
  readonly containerd: Spec["containerd"];
  /** See `installAddons`. */
  readonly addons: remote.Command;
  /** The worker whose update must have ended before that of this one begins. */
  readonly updatesAfter: WorkerNode | undefined;
}

/** A worker: it joins as soon as the control planes are up to date, at the same time as all others. */
export class WorkerNode extends ClusterNode {
  /** Its kubelet and containerd have the version and the settings of the stack file. */
  readonly updated: remote.Command;

  constructor(args: WorkerArgs, opts: pulumi.ComponentResourceOptions) {
    const { host, cluster, kubernetes, containerd, addons, updatesAfter } = args;
    host.installCertificates("certificates-worker", cluster.workerCertificates, {
      // The host may have to join again.
      runsAgainFor: { RESTORED: cluster.restoreId },
      publicOutput: true,
    });
    const credential = pulumi.unsecret(host.certificatesInstalled.stdout);
    super("WorkerNode", args, { credential }, opts);
    this.updated = runStep(
      `${host.resourceName}-update`,
      "update-worker",
      host.target,
      {
        KUBERNETES_VERSION: kubernetes.version,
        KUBELET_ARGUMENTS: kubeletArguments(kubernetes.kubeletArguments),
        DRAIN_SECONDS: String(kubernetes.rollout.drainSeconds),
      },
      {
        parent: this,
        // The kubelet's settings are in the cluster, and the preparation has brought containerd's, with the sandbox image.
        runsAgainFor: {
          KUBELET_CONFIG: yamlDocument(kubeletConfiguration(kubernetes.kubelet)),
          CONTAINERD_CONFIG: containerdConfig(containerd.settings),
          IMAGES: imagesConfiguration(kubernetes.version, kubernetes.cluster),
        },
        dependsOn: [this.joined, addons, updatesAfter?.updated],
      },
    );
  }
}
