import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { encryptionFile } from "../../config/sources/controlPlaneFiles";
import { existingEtcdParameters } from "../etcd/existingEtcd";
import { firstAvailable } from "../hosts/host";
import { kubeadmRenewal } from "../pki/renewal";
import type { Cluster } from "./cluster";
import { ControlPlaneNode, type ControlPlaneSettings } from "./controlPlaneNode";
import { beginEncryption } from "./encryption";
import { installIntermediateEtcd } from "./intermediateEtcd";
import type { JoinedNode } from "./join";
import { shownFiles } from "./render/controlPlaneFiles";

/** The control planes of a cluster, and the order in which they change. */
export class ControlPlanes {
  /** In the order of the stack file. */
  readonly all: readonly ControlPlaneNode[];
  /** Runs the steps for the whole cluster. */
  readonly first: ControlPlaneNode;

  /** @param backupSettings what the hosts with etcd know about backups (secret). */
  constructor(
    private readonly cluster: Cluster,
    backupSettings: pulumi.Input<string>,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const settings = sharedSettings(cluster, backupSettings);
    this.all = cluster.spec.controlPlanes.map(
      (node) => new ControlPlaneNode(cluster, node, settings, opts),
    );
    this.first = firstAvailable(this.all);
  }

  /**
   * Updates one after the other, so that each serves again before the next one is changed.
   *
   * @returns the last update. Joins wait for it, because a new node must not be newer than an API server.
   */
  update(membersChecked: remote.Command): remote.Command {
    // What is missing on one of them is known before the first is changed.
    const prepared = this.all.map(({ secretsInstalled }) => secretsInstalled);
    const updated = this.all.reduce(
      (previous, node) => node.update([previous, ...prepared]),
      installIntermediateEtcd(this.cluster, membersChecked, prepared),
    );
    const { cluster } = this;
    if (!cluster.kubeadm.encryptsSecrets) return updated;
    return this.all.reduce(
      (previous, { host }) => beginEncryption(cluster, host, previous),
      updated,
    );
  }

  /**
   * Gives one control plane after the other its own settings, if it has joined without them.
   *
   * @param joined what {@link join} has returned.
   * @param after a Command that follows the joins and updates of all nodes.
   * @returns the last Command, which is `after` if none has own settings.
   */
  applyOwnSettings(joined: readonly JoinedNode[], after: remote.Command): remote.Command {
    return this.all.reduce(
      (previous, node, i) => node.applyOwnSettings(joined[i]?.uid ?? "", previous) ?? previous,
      after,
    );
  }

  /**
   * Lets one API server after the other verify kubelets (docs/develop/design.md#api-servers-verify-kubelets-last).
   *
   * @param after a Command that follows the updates of all nodes.
   * @returns the last Command; `undefined` if kubelets request no serving certificates.
   */
  verifyKubelets(after: remote.Command): remote.Command | undefined {
    if (!this.cluster.kubeadm.verifiesKubelets) return undefined;
    return this.all.reduce((previous, node) => node.verifyKubelets(previous), after);
  }

  /** Joins all at once. With stacked etcd they take turns, because etcd accepts only one new member at a time (docs/develop/design.md#one-learner-at-a-time). */
  join(updated: remote.Command): readonly JoinedNode[] {
    const inTurn = this.cluster.spec.etcd.topology === "stacked";
    const nodes: JoinedNode[] = [];
    for (const node of this.all) {
      nodes.push(node.join([updated, inTurn ? nodes.at(-1)?.joined : undefined]));
    }
    return nodes;
  }
}

function sharedSettings(
  { name, spec, config, pki, hosts, etcd, beforeJoins }: Cluster,
  backupSettings: pulumi.Input<string>,
): ControlPlaneSettings {
  const { files, certificates } = spec.kubernetes;
  const secretFiles = pulumi
    .all([config.secretFiles, pki.encryptionConfiguration])
    .apply(([own, text]) => (text === undefined ? own : { ...own, [encryptionFile]: text }));
  const secrets = {
    ...pki.controlPlaneCertificates(etcd?.apiServerClient),
    BACKUP_SETTINGS: spec.etcd.topology === "stacked" ? backupSettings : "",
    ...existingEtcdParameters(spec),
    FILES: secretFiles.apply((secret) => JSON.stringify({ ...files, ...secret })),
  };
  return {
    secrets,
    certificatesUntil: kubeadmRenewal(name, certificates, {
      parent: beforeJoins,
      after: hosts.ready,
    }),
    shownFiles: pulumi.unsecret(
      pulumi
        .all([config.secretFiles, secrets.SERVICE_ACCOUNT_KEY])
        .apply(([own, key]) => shownFiles(files, own, key)),
    ),
  };
}
