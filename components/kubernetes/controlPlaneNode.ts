import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { NodeSpec } from "../../config/schema/spec";
import { runStep, type StepInputs } from "../engine/command";
import type { Host } from "../hosts/host";
import type { Cluster } from "./cluster";
import { joinCluster, type JoinedNode } from "./join";
import { containerdConfig } from "./render/containerd";
import { initConfiguration, kubeletArguments } from "./render/kubeadm";
import { apiServerNames } from "./render/kubeadmCluster";

/** What all control planes of a cluster have in common. */
export interface ControlPlaneSettings {
  readonly secrets: Omit<StepInputs<"certificates-control-plane">, "HOST_NAME">;
  /** See `kubeadmRenewal`. */
  readonly certificatesUntil: pulumi.Input<string>;
  /** See `shownFiles`. */
  readonly shownFiles: pulumi.Input<string>;
}

/**
 * A control plane: API server, controller manager, scheduler and, with stacked etcd, an etcd member. It gets its secrets at once. Its
 * update and its join each have a place among those of the other control planes, so `ControlPlanes` calls them.
 */
export class ControlPlaneNode extends pulumi.ComponentResource {
  readonly host: Host;
  /** It has the cluster's keys, the users' files, and with stacked etcd the settings of backups. */
  readonly secretsInstalled: remote.Command;

  constructor(
    private readonly cluster: Cluster,
    readonly spec: NodeSpec,
    private readonly settings: ControlPlaneSettings,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const host = cluster.hosts.get(spec);
    super("kubeadm-ha:index:ControlPlaneNode", host.resourceName, {}, opts);
    this.host = host;
    this.secretsInstalled = host.installSecrets("certificates-control-plane", settings.secrets, {
      runsAgainFor: { RESTORED: cluster.restoreId },
    });
    this.registerOutputs();
  }

  /**
   * Brings the node to the Kubernetes version and the settings of the stack file, and renews its certificates. The Command ends when
   * the node serves again. On a host that is not a member yet it does nothing.
   */
  update(after: readonly remote.Command[]): remote.Command {
    const { host, cluster, settings } = this;
    const { spec, kubeadm, etcd } = cluster;
    return runStep(
      `${host.resourceName}-update`,
      "update-control-plane",
      host.target,
      {
        ADDRESS: host.address,
        CLUSTER_ID: cluster.pki.clusterId,
        KUBERNETES_VERSION: spec.kubernetes.version,
        KUBEADM_CONFIG: initConfiguration(kubeadm, host),
        CERTIFICATE_NAMES: apiServerNames(kubeadm).join(" "),
        CERTIFICATES_UNTIL: settings.certificatesUntil,
        KUBECONFIG_USER: host.kubeconfigUser,
        ETCD_TOPOLOGY: spec.etcd.topology,
        KUBELET_ARGUMENTS: kubeletArguments(spec.kubernetes.kubeletArguments),
        DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
      },
      {
        parent: cluster.beforeJoins,
        runsAgainFor: {
          FILES: settings.shownFiles,
          CONTAINERD_CONFIG: containerdConfig(spec.containerd.settings),
          // Members that joined in a failed run change nothing else here if they have left the stack file again.
          REMOVED: etcd?.membersRemoved ?? "",
        },
        dependsOn: [...after, ...(etcd?.joined ?? [])],
      },
    );
  }

  /** Makes the node a member of the cluster. */
  join(after: readonly (remote.Command | undefined)[]): JoinedNode {
    return joinCluster(this.cluster, this, { parent: this, after });
  }
}
