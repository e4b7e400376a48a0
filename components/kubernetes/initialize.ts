import type { remote } from "@pulumi/command";

import { runStep } from "../engine/command";
import { existingEtcdParameters } from "../etcd/existingEtcd";
import type { HostWithSecrets } from "../hosts/host";
import type { Cluster } from "./cluster";
import { fixedSettings } from "./render/fixedSettings";
import { joinRbac } from "./render/accessRbac";
import { initConfiguration } from "./render/kubeadm";
import { firstPatches, patchesParameter, withPatches } from "./render/ownSettings";

/**
 * Runs `kubeadm init` on the first control plane, by a resource that never changes again.
 *
 * @param takenOver see `takeClusterOver`. After it, the step finds a member and does nothing.
 */
export function initializeCluster(
  { name, spec, state, kubeadm, pki, etcd, endpointReady, beforeJoins }: Cluster,
  { host, secretsInstalled }: HostWithSecrets,
  takenOver: remote.Command | undefined,
): remote.Command {
  const patches = firstPatches(spec, host);
  return runStep(
    `${name}-init`,
    "init",
    host.target,
    {
      ADDRESS: host.address,
      CLUSTER_ID: pki.clusterId,
      ENDPOINT: kubeadm.endpoint,
      SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
      KUBEADM_CONFIG: initConfiguration(withPatches(kubeadm, patches), host),
      ...patchesParameter(patches),
      JOIN_RBAC: joinRbac(pki.keys.credentials),
      BALANCER: "hosts" in spec.loadBalancer ? "built" : "existing",
      EXISTS: state.has("init") || takenOver ? "yes" : "",
      ETCD_TOPOLOGY: spec.etcd.topology,
      ...existingEtcdParameters(spec),
    },
    {
      parent: beforeJoins,
      dependsOn: [secretsInstalled, takenOver, ...endpointReady, ...(etcd?.joined ?? [])],
      // A cluster is initialized once, whatever changes later.
      options: { ignoreChanges: ["*"] },
    },
  );
}
