import { createHash } from "node:crypto";

import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { Spec } from "../../config/schema/spec";
import type { ClusterNode } from "./clusterNode";
import { parseHealth, type Health } from "./health";
import type { ClusterInitialization } from "./clusterInitialization";
import { runStep } from "../engine/command";
import { outputOf } from "../steps/ownOutput";
import { clusterProofParameters } from "./render/clusterProof";
import { containerdConfig } from "./render/containerd";
import { initConfiguration, kubeletArguments } from "./render/kubeadm";
import { labelsOf, taintsOf } from "./render/nodeMetadata";

/** What a {@link ClusterVerification} needs. */
export interface ClusterVerificationArgs {
  readonly spec: Spec;
  readonly cluster: ClusterInitialization;
  readonly nodes: readonly ClusterNode[];
  /** See `installAddons`. */
  readonly addons: remote.Command;
  readonly workersUpdated: readonly remote.Command[];
  /** The verification of an external etcd, which prints its members' ids; none with stacked etcd. */
  readonly etcd: remote.Command | undefined;
}

/**
 * What comes after the joins: Nodes and etcd members become equal to the stack file, then the cluster is verified. The run fails if
 * it does not work.
 */
export class ClusterVerification extends pulumi.ComponentResource {
  readonly health: pulumi.Output<Health>;
  /** The verification. */
  readonly verified: remote.Command;

  constructor(name: string, args: ClusterVerificationArgs, opts: pulumi.ComponentResourceOptions) {
    super("kubeadm-ha:index:ClusterVerification", name, {}, opts);
    const { spec, cluster, nodes, addons, etcd } = args;
    const { firstControlPlane: host } = cluster;

    // Hosts that joined or were removed in a failed run change nothing else here if the stack file is as it was before.
    const membership = { CHECKED: cluster.membersChecked.stdout, RESTORED: cluster.restoreId };
    const reconciled = runStep(
      `${name}-reconcile-members`,
      "reconcile-members",
      host.target,
      {
        ETCD_TOPOLOGY: cluster.etcdTopology,
        DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
        NODES: pulumi.concat(
          ...nodes.map(
            ({ spec: node, uid }) =>
              pulumi.interpolate`${node.name} ${uid} ${labelsOf(node)} ${taintsOf(node)}\n`,
          ),
        ),
        CONTROL_PLANES: spec.controlPlanes
          .map((node) => `${node.name} ${node.schedulable ? "schedulable" : "dedicated"}\n`)
          .join(""),
      },
      {
        parent: this,
        dependsOn: [...nodes.map((node) => node.joined), ...args.workersUpdated, addons],
        runsAgainFor: membership,
      },
    );
    const { ENDPOINT, DNS_ADDRESS, DNS_DOMAIN, POD_NETWORK } = clusterProofParameters(spec);
    const verified = runStep(
      `${name}-verify`,
      "verify",
      host.target,
      {
        KUBERNETES_VERSION: spec.kubernetes.version,
        ENDPOINT,
        DNS_ADDRESS,
        DNS_DOMAIN,
        POD_NETWORK,
        NODES: pulumi.concat(
          ...nodes.map(
            ({ host: { name: node, address, role, mode }, uid }) =>
              pulumi.interpolate`${node} ${address} ${role} ${uid} ${mode}\n`,
          ),
        ),
        ETCD_MEMBERS: etcd ? outputOf(etcd) : "",
      },
      {
        parent: this,
        runsAgainFor: {
          ...membership,
          CONFIGURATION: createHash("sha256")
            .update(containerdConfig(spec.containerd.settings) + cluster.podNetwork)
            .update(initConfiguration(cluster.kubeadm, host))
            .update(kubeletArguments(spec.kubernetes.kubeletArguments))
            .digest("hex"),
        },
        dependsOn: [reconciled, etcd],
        publicOutput: true,
      },
    );
    // Pulumi deletes this first, because it depends on all hosts: where it is protected, no host is cleaned, not even without a preview.
    new random.RandomId(
      `${name}-protection`,
      { byteLength: 4 },
      { parent: this, protect: spec.protect, dependsOn: [verified], ignoreChanges: ["*"] },
    );
    this.verified = verified;
    this.health = outputOf(verified).apply(parseHealth);
    this.registerOutputs({ health: this.health });
  }
}
