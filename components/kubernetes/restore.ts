import type { remote } from "@pulumi/command";

import { runStep } from "../engine/command";
import { prepareRestore } from "../etcd/restore";
import { firstAvailable, type HostWithSecrets } from "../hosts/host";
import type { Cluster } from "./cluster";
import { wantedMembers } from "./members";
import { initConfiguration } from "./render/kubeadm";
import { firstPatches, patchesParameter, withPatches } from "./render/ownSettings";
import { recordParameters } from "./takeOver";

/**
 * Brings one control plane back on restored data, if the stack file asks for a restore. The others join it afterwards.
 *
 * @param initialized the initialization of the cluster, which a restore does not repeat.
 */
export function restoreCluster(
  cluster: Cluster,
  controlPlanes: readonly HostWithSecrets[],
  initialized: remote.Command,
): remote.Command | undefined {
  const { name, spec, kubeadm, etcd, beforeJoins: parent } = cluster;
  if (spec.restore === undefined) return undefined;
  // An external etcd has been restored on its own hosts.
  const stacked =
    spec.etcd.topology === "stacked"
      ? prepareRestore(name, spec.restore, controlPlanes, { parent, initialized })
      : undefined;
  const { host, secretsInstalled } = stacked?.member ?? firstAvailable(controlPlanes);
  const patches = firstPatches(spec, host);
  return runStep(
    `${name}-restore`,
    "restore-control-plane",
    host.target,
    {
      ADDRESS: host.address,
      ENDPOINT: kubeadm.endpoint,
      KUBEADM_CONFIG: initConfiguration(withPatches(kubeadm, patches), host),
      ...patchesParameter(patches),
      ETCD_TOPOLOGY: spec.etcd.topology,
      MEMBERS: wantedMembers(cluster),
      FROM: spec.restore.from,
      RESTORE: cluster.restoreId,
      ...(cluster.pki.isAdopted && recordParameters(cluster)),
    },
    {
      parent,
      dependsOn: [
        initialized,
        secretsInstalled,
        ...cluster.endpointReady,
        ...(stacked?.prepared ?? []),
        ...(etcd?.joined ?? []),
      ],
    },
  );
}
