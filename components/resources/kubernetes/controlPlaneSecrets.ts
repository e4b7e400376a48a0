// Puts the cluster's keys on the control plane nodes. Every later step of Kubernetes needs them, beginning with `kubeadm init`.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { encryptionFile } from "../../../config/sources/controlPlaneFiles";
import type { StepInputs } from "../../engine/command";
import type { Rollout } from "../../plan/rollout";
import { existingEtcdParameters } from "../../render/etcd/existingEtcd";
import { shownFiles } from "../../render/kubernetes/controlPlaneFiles";
import { firstAvailable, type Host } from "../hosts/host";
import { kubeadmRenewal } from "../pki/certificates";
import type { Cluster } from "./cluster";
import type { ClusterContext } from "./clusterContext";
import { afterMaintenance } from "./join";
import { Turns } from "./turns";

type ControlPlaneSecrets = StepInputs<"certificates-control-plane">;

/**
 * Installs the cluster's keys and the user's files on each control plane node, and with stacked etcd also the settings of backups.
 *
 * @param rollout the turns that the plan has found for this run.
 * @returns the cluster, in which a control plane node can now run the steps for the whole cluster.
 */
export function installControlPlaneSecrets(
  context: ClusterContext,
  rollout: Rollout,
  backupSettings: pulumi.Input<string>,
): Cluster {
  const { name, spec, config, hosts, beforeJoins } = context;
  const secrets = secretsOf(context, backupSettings);
  const certificatesUntil = kubeadmRenewal(name, spec.kubernetes.certificates, {
    parent: beforeJoins,
    after: hosts.ready,
  });
  // A preview shows a fingerprint in place of each secret file. The fingerprints are keyed with the service accounts' key, so they reveal
  // nothing, and the result can be made public below.
  const filesForDiff = pulumi
    .all([config.secretFiles, secrets.SERVICE_ACCOUNT_KEY])
    .apply(([secretFiles, key]) => shownFiles(spec.kubernetes.files, secretFiles, key));

  const controlPlanes = spec.controlPlanes.map((node) => {
    const host = hosts.get(node);
    return { spec: node, host, secretsInstalled: installOn(host, context, secrets) };
  });
  const first = firstAvailable(controlPlanes);
  return {
    ...context,
    controlPlanes,
    first,
    turns: new Turns(context, rollout, first),
    certificatesUntil,
    shownFiles: pulumi.unsecret(filesForDiff),
  };
}

function secretsOf(
  { spec, config, pki, etcd }: ClusterContext,
  backupSettings: pulumi.Input<string>,
): ControlPlaneSecrets {
  const allFiles = pulumi
    .all([config.secretFiles, pki.encryptionConfiguration])
    .apply(([secretFiles, encryption]) => ({
      ...spec.kubernetes.files,
      ...secretFiles,
      ...(encryption !== undefined && { [encryptionFile]: encryption }),
    }));
  return {
    ...pki.controlPlaneCertificates(etcd?.apiServerClient),
    BACKUP_SETTINGS: spec.etcd.topology === "stacked" ? backupSettings : "",
    ...existingEtcdParameters(spec),
    FILES: allFiles.apply((files) => JSON.stringify(files)),
  };
}

function installOn(
  host: Host,
  context: ClusterContext,
  secrets: ControlPlaneSecrets,
): remote.Command {
  const { spec, etcd, restoreId } = context;
  return host.installSecrets("certificates-control-plane", secrets, {
    // After a restore or a maintenance, the host may have to join again, and then needs the join credential, which a join deletes.
    runsAgainFor: { RESTORED: restoreId, AFTER_MAINTENANCE: afterMaintenance(context, host) },
    dependsOn: [
      // Running API servers use their new certificate for etcd at once, so etcd must accept that certificate already.
      etcd?.caReplaced,
      etcd?.takenOver,
      // A control plane node that is down must not interrupt the restore of an external etcd.
      spec.restore && etcd?.joined.at(-1),
    ],
    // The step warns of members of an existing etcd that this host does not reach.
    publicOutput: spec.etcd.topology === "existing",
  });
}
