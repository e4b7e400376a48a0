import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { accessParameters } from "../../render/keys/parameters";
import { initConfiguration } from "../../render/kubernetes/kubeadm";
import { patchesAtJoin, patchesParameter, withPatches } from "../../render/kubernetes/ownSettings";
import { onlyOnce, prepareRestore } from "../etcd/restore";
import { firstAvailable } from "../hosts/host";
import type { Cluster } from "./cluster";
import { recordParameters } from "./initialize";
import { joinParameters } from "./join";
import { wantedMembers } from "./members";
import { rollBackInPlace } from "./rollback";

/**
 * Restores the control plane from a snapshot of etcd, if the stack file has the section `restore`.
 *
 * One control plane node starts on the restored data. The other nodes that have survived then rejoin it, with the settings that they had.
 * Updates and the joins of new machines follow later in the run.
 *
 * @param initialized the step that runs `kubeadm init`. A restore waits for it, and does not make it run again.
 * @returns the restore's last step, for later steps to depend on; `undefined` without a restore.
 */
export function restoreClusterIfAsked(
  cluster: Cluster,
  initialized: remote.Command,
): remote.Command | undefined {
  const { name, spec, kubeadm, etcd, state, config, controlPlanes, beforeJoins: parent } = cluster;
  if (spec.restore === undefined) return undefined;
  // After a failure, Pulumi starts no further step, and a stopped etcd would stay stopped. So whatever else can fail must end first.
  const after = [initialized, ...cluster.hosts.prepared, ...cluster.endpointReady];
  // An external etcd needs nothing here, because `EtcdCluster` restores it on etcd's own hosts.
  const stackedRestore =
    spec.etcd.topology === "stacked"
      ? prepareRestore(name, spec.restore, controlPlanes, { parent, after, state, config })
      : undefined;
  // The restore runs on the node of that one member, or else on the first control plane node.
  const { host, secretsInstalled } = stackedRestore?.member ?? firstAvailable(controlPlanes);
  // The node gets the same kubeadm patches as when it joins.
  const patches = patchesAtJoin(spec, host);
  // These steps make a stacked etcd ready for the restore, or bring an external etcd back.
  const etcdReady = [...(stackedRestore?.prepared ?? []), ...(etcd?.joined ?? [])];
  const restored = runStep(host.forCluster, "restore-control-plane", {
    parameters: {
      ADDRESS: host.address,
      ENDPOINT: kubeadm.endpoint,
      KUBEADM_CONFIG: initConfiguration(withPatches(kubeadm, patches), host),
      ...patchesParameter(patches),
      ETCD_TOPOLOGY: spec.etcd.topology,
      MEMBERS: wantedMembers(cluster),
      FROM: spec.restore.from,
      RESTORE: cluster.restoreId,
      // The snapshot may be older than today's credentials, so the step grants them their rights again.
      ...accessParameters(cluster.pki.keys),
      // It may also be older than a change of the CAs, or than a revocation.
      ...(stackedRestore && cluster.pki.restoredKeys()),
      // A snapshot from before the takeover lacks the cluster's record.
      ...(cluster.pki.isAdopted && recordParameters(cluster)),
    },
    parent,
    options: onlyOnce(state, spec.restore),
    dependsOn: [
      initialized,
      secretsInstalled,
      ...cluster.endpointReady,
      ...etcdReady,
      // If the restore comes with a rollback of Kubernetes, all control plane nodes get the older version first.
      ...rollBackInPlace(cluster, etcdReady),
    ],
  });
  // The nodes rejoin one after the other, because etcd accepts one new member at a time.
  let last = restored;
  for (const node of controlPlanes) {
    last = runStep(node.host, "join", {
      resource: "return",
      parameters: { ...joinParameters(cluster, node), ONLY_RETURN: "yes" },
      parent,
      runsAgainFor: { RESTORED: cluster.restoreId },
      dependsOn: [last, node.secretsInstalled],
    });
  }
  return last;
}
