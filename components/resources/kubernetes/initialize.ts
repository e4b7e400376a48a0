// The first step of Kubernetes, which runs once in a cluster's life: `kubeadm init`, or the takeover of a cluster that exists.
import type { remote } from "@pulumi/command";

import { adoptionDigestOf } from "../../../config/facts/topology";
import { runStep, type StepInputs } from "../../engine/command";
import { existingEtcdParameters } from "../../render/etcd/existingEtcd";
import { joinRbac } from "../../render/keys/accessRbac";
import { fixedSettings } from "../../render/kubernetes/fixedSettings";
import { initConfiguration } from "../../render/kubernetes/kubeadm";
import { firstPatches, patchesParameter, withPatches } from "../../render/kubernetes/ownSettings";
import { yesIf } from "../../steps/definition";
import type { Cluster } from "./cluster";

/** Runs `kubeadm init` on the first control plane node. After a takeover, the step finds that the host is a member, and does nothing. */
export function initializeCluster(cluster: Cluster): remote.Command {
  const { spec, state, kubeadm, pki, etcd, endpointReady, beforeJoins } = cluster;
  const { host, secretsInstalled } = cluster.first;
  const takenOver = takeClusterOver(cluster);
  // These are kubeadm's patches for the static pods and the kubelet.
  const patches = firstPatches(spec, host);
  // `forCluster` names the Command after the cluster and not after the host, so another first node does not initialize a second cluster.
  return runStep(host.forCluster, "init", {
    parameters: {
      ADDRESS: host.address,
      CLUSTER_ID: pki.clusterId,
      ENDPOINT: kubeadm.endpoint,
      SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
      KUBEADM_CONFIG: initConfiguration(withPatches(kubeadm, patches), host),
      ...patchesParameter(patches),
      JOIN_RBAC: joinRbac(pki.keys.credentials),
      // The load balancer is `built` if this stack sets it up, on the hosts that the section lists.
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

/** Returns the parameters with which a step creates kubeadm-ha's ConfigMap and RBAC roles in a cluster that `init` has not created. */
export function recordParameters({
  spec,
  kubeadm,
  pki,
}: Cluster): Pick<StepInputs<"take-over">, "CLUSTER_ID" | "SETTINGS" | "JOIN_RBAC"> {
  return {
    CLUSTER_ID: pki.clusterId,
    SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
    JOIN_RBAC: joinRbac(pki.keys.credentials),
  };
}

/** With the setting `adopt`, takes a backup of the running cluster and records it as this stack's. */
function takeClusterOver(cluster: Cluster): remote.Command | undefined {
  const { spec, state, etcd, endpointReady, beforeJoins } = cluster;
  const { host, secretsInstalled } = cluster.first;
  // The step stays in the state, so that the removal of the section `adopt` is no change.
  if (spec.adopt === undefined && !state.has("take-over")) return undefined;
  // `adopt.hosts` has no digest for a host that kubeadm-ha already managed, in a stack whose state was lost.
  const wasManagedByKubeadmHa = adoptionDigestOf(spec, host.name) === undefined;
  return runStep(host.forCluster, "take-over", {
    parameters: {
      ADDRESS: host.address,
      ...recordParameters(cluster),
      CREDENTIALS: String(cluster.pki.keys.credentials),
      ETCD_TOPOLOGY: spec.etcd.topology,
      ...(spec.backup.enabled && existingEtcdParameters(spec)),
      RESTORE_FOLLOWS: yesIf(wasManagedByKubeadmHa && spec.restore !== undefined),
    },
    parent: beforeJoins,
    dependsOn: [secretsInstalled, ...endpointReady, ...(etcd?.joined ?? [])],
    // The step warns if an existing etcd gives no snapshot.
    publicOutput: spec.etcd.topology === "existing",
    // A cluster is taken over once, whatever changes later.
    options: { ignoreChanges: ["*"] },
  });
}
