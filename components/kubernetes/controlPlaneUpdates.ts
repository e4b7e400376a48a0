import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { Spec } from "../../config/schema/spec";
import type { EtcdCluster } from "../etcd/etcdCluster";
import type { Host } from "../hosts/host";
import { runStep } from "../engine/command";
import { containerdConfig } from "./render/containerd";
import { apiServerNames, type KubeadmCluster } from "./render/kubeadmCluster";
import { initConfiguration, kubeletArguments } from "./render/kubeadm";

/** What {@link updateControlPlanes} needs. */
export interface ControlPlaneUpdatesArgs {
  readonly spec: Spec;
  readonly hosts: readonly Host[];
  readonly kubeadm: KubeadmCluster;
  readonly clusterId: pulumi.Input<string>;
  /** See `kubeadmRenewal`. */
  readonly certificatesUntil: pulumi.Input<string>;
  /** See `shownFiles`. */
  readonly shownFiles: pulumi.Input<string>;
  readonly membersChecked: remote.Command;
  /** An external etcd; none with stacked etcd. */
  readonly etcd: Pick<EtcdCluster, "joined" | "membersRemoved"> | undefined;
}

/**
 * Registers the updates of all control planes: to the Kubernetes version and the settings of the stack file, and with renewed
 * certificates. Each serves again before the next one is changed. They come before the joins: a new node must not be newer than the API
 * servers. On a host that is not a member yet they do nothing.
 *
 * @returns the last of them.
 */
export function updateControlPlanes(
  args: ControlPlaneUpdatesArgs,
  parent: pulumi.Resource,
): remote.Command {
  const { spec, kubeadm, etcd } = args;
  let previous = args.membersChecked;
  // What is missing on one of them is known before the first is changed.
  const prepared = args.hosts.map((host) => host.certificatesInstalled);
  for (const host of args.hosts) {
    previous = runStep(
      `${host.resourceName}-update`,
      "update-control-plane",
      host.target,
      {
        ADDRESS: host.address,
        CLUSTER_ID: args.clusterId,
        KUBERNETES_VERSION: spec.kubernetes.version,
        KUBEADM_CONFIG: initConfiguration(kubeadm, host),
        CERTIFICATE_NAMES: apiServerNames(kubeadm).join(" "),
        CERTIFICATES_UNTIL: args.certificatesUntil,
        KUBECONFIG_USER: host.kubeconfigUser,
        ETCD_TOPOLOGY: spec.etcd.topology,
        KUBELET_ARGUMENTS: kubeletArguments(spec.kubernetes.kubeletArguments),
        DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
      },
      {
        parent,
        runsAgainFor: {
          FILES: args.shownFiles,
          CONTAINERD_CONFIG: containerdConfig(spec.containerd.settings),
          // Members that joined in a failed run change nothing else here if they have left the stack file again.
          REMOVED: etcd?.membersRemoved ?? "",
        },
        dependsOn: [previous, ...prepared, ...(etcd?.joined ?? [])],
      },
    );
  }
  return previous;
}
