import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { hasEntries, specOfHost } from "../../config/facts/ownSettings";
import type { ControlPlaneSpec } from "../../config/schema/spec";
import { runStep, type StepInputs, type StepOptions } from "../engine/command";
import { outputOf } from "../engine/printed";
import { digestOf } from "../engine/standIns";
import type { Host } from "../hosts/host";
import { afterMaintenance } from "./afterMaintenance";
import type { Cluster } from "./cluster";
import { joinCluster, type JoinedNode } from "./join";
import { keysParameters } from "../pki/parameters";
import { containerdConfig, serviceParameters } from "./render/containerd";
import { initConfiguration, kubeletArguments } from "./render/kubeadm";
import { apiServerNames } from "./render/kubeadmCluster";
import { ownParameters } from "./render/ownSettings";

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
  private updated?: remote.Command;

  constructor(
    private readonly cluster: Cluster,
    readonly spec: ControlPlaneSpec,
    private readonly settings: ControlPlaneSettings,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const host = cluster.hosts.get(spec);
    super("kubeadm-ha:index:ControlPlaneNode", host.resourceName, {}, opts);
    this.host = host;
    this.secretsInstalled = host.installSecrets("certificates-control-plane", settings.secrets, {
      runsAgainFor: { RESTORED: cluster.restoreId, ...afterMaintenance(cluster, host) },
      dependsOn: [
        // Running API servers use their new certificate for etcd at once.
        cluster.etcd?.caReplaced,
        cluster.etcd?.takenOver,
        // A control plane that is down must not interrupt the restore of an external etcd.
        cluster.spec.restore && cluster.etcd?.joined.at(-1),
      ],
      // It warns of members that this host does not reach.
      publicOutput: cluster.spec.etcd.topology === "existing",
    });
    this.registerOutputs();
  }

  /**
   * Brings the node to the Kubernetes version and the settings of the stack file, and renews its certificates. The Command ends when
   * the node serves again. On a host that is not a member yet it does nothing.
   */
  update(after: readonly remote.Command[]): remote.Command {
    const { etcd, turns } = this.cluster;
    return turns.take(this.host, "update", [...after, ...(etcd?.joined ?? [])], (dependsOn) =>
      this.runUpdate(dependsOn),
    );
  }

  private runUpdate(dependsOn: StepOptions["dependsOn"]): remote.Command {
    const { host, cluster, settings } = this;
    const { spec, kubeadm, etcd } = cluster;
    const etcdCas = cluster.config.etcdAccess?.authorities;
    this.updated = runStep(
      `${host.resourceName}-update`,
      "update-control-plane",
      host.target,
      {
        ...this.updateParameters(),
        ...(kubeadm.verifiesKubelets && { VERIFY_KUBELETS: "later" as const }),
      },
      {
        parent: cluster.beforeJoins,
        runsAgainFor: {
          FILES: settings.shownFiles,
          CONTAINERD_CONFIG: containerdConfig(specOfHost(spec, this.spec).containerd.settings),
          // Members that joined in a failed run change nothing else here if they have left the stack file again.
          REMOVED: etcd?.membersRemoved ?? "",
          // The snapshot may have other settings for kubelets.
          ...(cluster.restoreId !== "" && { RESTORED: cluster.restoreId }),
          ...(etcdCas && { ETCD_CAS: pulumi.unsecret(etcdCas.apply((text) => digestOf(text))) }),
        },
        dependsOn,
        ...(kubeadm.verifiesKubelets && { publicOutput: true }),
      },
    );
    return this.updated;
  }

  /**
   * Gives the static pods their own settings after a join, which only knows the shared ones. It is the update once more.
   *
   * @param uid see {@link JoinedNode.uid}.
   * @returns `undefined` if they have none.
   */
  applyOwnSettings(uid: pulumi.Input<string>, after: remote.Command): remote.Command | undefined {
    const { host, cluster, spec } = this;
    if (!hasEntries(spec.cluster) && !hasEntries(spec.patches)) return undefined;
    return runStep(
      `${host.resourceName}-own-settings`,
      "update-control-plane",
      host.target,
      {
        ...this.updateParameters(),
        ...(cluster.kubeadm.verifiesKubelets && { VERIFY_KUBELETS: "later" as const }),
      },
      { parent: cluster.afterJoins, runsAgainFor: { JOINED_AS: uid }, dependsOn: [after] },
    );
  }

  /**
   * Lets the API server verify kubelets, if its update had to leave that out because they had no serving certificates yet. It is the same
   * step once more, which otherwise ends at once.
   */
  verifyKubelets(after: remote.Command): remote.Command {
    const { host, cluster, updated } = this;
    return cluster.turns.take(host, "verify-kubelets", [after], (dependsOn) =>
      runStep(
        `${host.resourceName}-verify-kubelets`,
        "update-control-plane",
        host.target,
        { ...this.updateParameters(), VERIFY_KUBELETS: "now" },
        {
          parent: cluster.afterJoins,
          runsAgainFor: { POSTPONED: updated ? outputOf(updated) : "" },
          dependsOn,
        },
      ),
    );
  }

  private updateParameters(): Omit<StepInputs<"update-control-plane">, "HOST_NAME"> {
    const { host, cluster, settings } = this;
    const { spec, kubeadm } = cluster;
    return {
      ADDRESS: host.address,
      CLUSTER_ID: cluster.pki.clusterId,
      KUBERNETES_VERSION: spec.kubernetes.version,
      KUBEADM_CONFIG: initConfiguration(kubeadm, host),
      CERTIFICATE_NAMES: apiServerNames(kubeadm).join(" "),
      CERTIFICATES_UNTIL: settings.certificatesUntil,
      KUBECONFIG_USER: host.kubeconfigUser,
      ETCD_TOPOLOGY: spec.etcd.topology,
      KUBELET_ARGUMENTS: kubeletArguments(specOfHost(spec, this.spec).kubernetes.kubeletArguments),
      DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
      ...serviceParameters(spec),
      ...(spec.profile === "hardened" && { PROFILE: spec.profile }),
      ...keysParameters(cluster.pki.keys),
      ...ownParameters(kubeadm, cluster.config.spec, this.spec),
    };
  }

  /** Makes the node a member of the cluster. */
  join(after: readonly (remote.Command | undefined)[]): JoinedNode {
    return joinCluster(this.cluster, this, { parent: this, after });
  }
}
