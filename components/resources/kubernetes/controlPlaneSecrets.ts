// Registers the step that puts the cluster's keys on each control plane node. `kubeadm init` and all later steps on those nodes need them.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { encryptionFile } from "../../../config/sources/controlPlaneFiles";
import type { StepInputs } from "../../engine/command";
import type { Rollout } from "../../plan/rollout";
import { existingEtcdParameters } from "../../render/etcd/existingEtcd";
import { shownFiles } from "../../render/kubernetes/controlPlaneFiles";
import { firstAvailable, type Host } from "../hosts/host";
import { kubeadmRenewalTime } from "../pki/certificates";
import type { Cluster } from "./cluster";
import type { ClusterContext } from "./clusterContext";
import { afterMaintenance } from "./join";
import { Turns } from "./turns";

type ControlPlaneSecrets = StepInputs<"certificates-control-plane">;

/**
 * Installs the cluster's keys and the user's files on each control plane node, and with stacked etcd also the settings of backups.
 *
 * @param rollout the plan's list of the turns in which this run takes nodes out of service.
 * @returns the context with what later steps need: the control plane nodes with their steps, and `first`, which runs cluster-wide steps.
 */
export function installControlPlaneSecrets(
  context: ClusterContext,
  rollout: Rollout,
  backupSettings: pulumi.Input<string>,
): Cluster {
  const { name, spec, config, hosts, beforeJoins } = context;
  const secrets = secretsOf(context, backupSettings);
  const certificatesUntil = kubeadmRenewalTime(name, spec.kubernetes.certificates, {
    parent: beforeJoins,
    after: hosts.ready,
  });
  // A preview shows a fingerprint in place of each secret file. The fingerprints are keyed with the service accounts' key, so they reveal
  // nothing, and `pulumi.unsecret` below is safe.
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
    // This step allows one join. After a restore or a maintenance, the host may have to join again. So the step runs again whenever one of
    // these two values changes.
    runsAgainFor: { RESTORED: restoreId, AFTER_MAINTENANCE: afterMaintenance(context, host) },
    dependsOn: [
      // A running API server uses its new client certificate at once, so an external etcd must accept it first. So the step waits for the
      // replacement of a lost CA (`caReplaced`), and for the takeover of an adopted etcd (`takenOver`).
      etcd?.caReplaced,
      etcd?.takenOver,
      // In a restore, the step waits until all members of an external etcd have joined. It fails on a node that is down, and that failure
      // would otherwise stop the run in the middle of etcd's restore.
      spec.restore && etcd?.joined.at(-1),
    ],
    // With an etcd that the user manages, the step warns of members that this host does not reach. Only public output is shown.
    publicOutput: spec.etcd.topology === "existing",
  });
}
