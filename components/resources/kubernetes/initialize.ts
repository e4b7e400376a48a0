// The first step of Kubernetes, which runs once in a cluster's life: `kubeadm init`, or the takeover of a cluster that exists.
import type { remote } from "@pulumi/command";

import { adoptionDigestOf } from "../../../config/facts/topology";
import { runStep, type StepInputs } from "../../engine/command";
import { existingEtcdParameters } from "../../render/etcd/existingEtcd";
import { fixedSettings } from "../../render/kubernetes/fixedSettings";
import { initConfiguration } from "../../render/kubernetes/kubeadm";
import { patchesAtJoin, patchesParameter, withPatches } from "../../render/kubernetes/ownSettings";
import { yesIf } from "../../steps/definition";
import type { Cluster } from "./cluster";

/**
 * Registers the step `init`, which runs `kubeadm init` on the first control plane node. For an adopted cluster, the step `take-over` comes
 * first. `init` then finds that the host has joined already, and does nothing.
 */
export function initializeCluster(cluster: Cluster): remote.Command {
  const { spec, state, kubeadm, pki, etcd, endpointReady, beforeJoins } = cluster;
  const { host, secretsInstalled } = cluster.first;
  const takenOver = takeClusterOver(cluster);
  const patches = patchesAtJoin(spec, host);
  // Named after the cluster, the step does not run again, and initialize a second cluster, when another node becomes the first.
  return runStep(host.forCluster, "init", {
    parameters: {
      ADDRESS: host.address,
      CLUSTER_ID: pki.clusterId,
      ENDPOINT: kubeadm.endpoint,
      SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
      KUBEADM_CONFIG: initConfiguration(withPatches(kubeadm, patches), host),
      ...patchesParameter(patches),
      // `built` means that this stack sets up the load balancer. Only then does the setting `loadBalancer` have the key `hosts`.
      BALANCER: "hosts" in spec.loadBalancer ? "built" : "existing",
      // With EXISTS, the step requires a running cluster, and creates none. That protects against `pulumi up --replace` of this step.
      EXISTS: state.has("init") || takenOver ? "yes" : "",
      ETCD_TOPOLOGY: spec.etcd.topology,
      ...existingEtcdParameters(spec),
    },
    parent: beforeJoins,
    dependsOn: [secretsInstalled, takenOver, ...endpointReady, ...(etcd?.joined ?? [])],
    // A cluster is initialized once, whatever changes later.
    options: { ignoreChanges: ["*"] },
  });
}

/** Returns the parameters with which a takeover or a restore creates the cluster's record. */
export function recordParameters({
  spec,
  kubeadm,
  pki,
}: Cluster): Pick<StepInputs<"take-over">, "CLUSTER_ID" | "SETTINGS"> {
  return {
    CLUSTER_ID: pki.clusterId,
    SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
  };
}

/** With the setting `adopt`, registers the step `take-over`. It backs the running cluster up, and records the cluster as this stack's. */
function takeClusterOver(cluster: Cluster): remote.Command | undefined {
  const { spec, state, etcd, endpointReady, beforeJoins } = cluster;
  const { host, secretsInstalled } = cluster.first;
  // Once the state has the step, it is registered in every run. So Pulumi shows no change when the user removes the section `adopt`.
  if (spec.adopt === undefined && !state.has("take-over")) return undefined;
  // `kubeadm-ha adopt` writes a digest of each foreign host into `adopt.hosts`. A host has no digest if kubeadm-ha has set it up, and it is
  // only adopted because the stack's state was lost.
  const wasManagedByKubeadmHa = adoptionDigestOf(spec, host.name) === undefined;
  return runStep(host.forCluster, "take-over", {
    parameters: {
      ADDRESS: host.address,
      ...recordParameters(cluster),
      CREDENTIALS: String(cluster.pki.keys.credentials),
      ETCD_TOPOLOGY: spec.etcd.topology,
      // With an existing etcd, the backup needs to know how to reach it.
      ...(spec.backup.enabled && existingEtcdParameters(spec)),
      RESTORE_FOLLOWS: yesIf(wasManagedByKubeadmHa && spec.restore !== undefined),
    },
    parent: beforeJoins,
    dependsOn: [secretsInstalled, ...endpointReady, ...(etcd?.joined ?? [])],
    // The step warns if an existing etcd gives no snapshot, and warnings are only shown from an output that is not secret.
    publicOutput: spec.etcd.topology === "existing",
    // A cluster is taken over once, whatever changes later.
    options: { ignoreChanges: ["*"] },
  });
}
