import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { accessParameters } from "../../render/keys/parameters";
import { initConfiguration } from "../../render/kubernetes/kubeadm";
import { firstPatches, patchesParameter, withPatches } from "../../render/kubernetes/ownSettings";
import { prepareRestore } from "../etcd/restore";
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
 * @param initialized the initialization of the cluster, which a restore does not repeat.
 * @returns the last Command; `undefined` without a restore.
 */
export function restoreCluster(
  cluster: Cluster,
  initialized: remote.Command,
): remote.Command | undefined {
  const { name, spec, kubeadm, etcd, state, controlPlanes, beforeJoins: parent } = cluster;
  if (spec.restore === undefined) return undefined;
  // Pulumi starts no step after a failure. So everything else that can fail must have ended before etcd is stopped.
  const after = [initialized, ...cluster.hosts.prepared, ...cluster.endpointReady];
  // `EtcdCluster` restores an external etcd, on etcd's own hosts.
  const stackedRestore =
    spec.etcd.topology === "stacked"
      ? prepareRestore(name, spec.restore, controlPlanes, { parent, after, state })
      : undefined;
  const { host, secretsInstalled } = stackedRestore?.member ?? firstAvailable(controlPlanes);
  const patches = firstPatches(spec, host);
  const etcdReady = [...(stackedRestore?.prepared ?? []), ...(etcd?.joined ?? [])];
  // `forCluster` names the Command after the cluster, and not after the host on which it runs.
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
      // The snapshot may be older than the present credentials, than the present CAs, or than the takeover. The next three groups of
      // parameters let the step bring the restored objects up to date.
      ...accessParameters(cluster.pki.keys),
      ...(stackedRestore && cluster.pki.restoredKeys()),
      ...(cluster.pki.isAdopted && recordParameters(cluster)),
    },
    parent,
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
      // With ONLY_RETURN, the join leaves a host alone that has never been a member.
      parameters: { ...joinParameters(cluster, node), ONLY_RETURN: "yes" },
      parent,
      runsAgainFor: { RESTORED: cluster.restoreId },
      dependsOn: [last, node.secretsInstalled],
    });
  }
  return last;
}
