import type { remote } from "@pulumi/command";

import type { Spec } from "../../config/schema/spec";
import type { ClusterInitialization } from "./clusterInitialization";
import type { ControlPlaneNode } from "./controlPlaneNode";
import { runStep } from "../engine/command";
import { clusterProofParameters } from "./render/clusterProof";
import { drainRbac } from "./render/drainRbac";
import { initConfiguration } from "./render/kubeadm";

/**
 * Registers what runs in the cluster itself: kube-proxy, CoreDNS and the pod network. They follow the members' check, which refuses
 * settings that would break the network of a running cluster.
 *
 * @param controlPlanes those of the stack file.
 */
export function installAddons(
  name: string,
  spec: Spec,
  cluster: ClusterInitialization,
  controlPlanes: readonly ControlPlaneNode[],
): remote.Command {
  const { firstControlPlane: first } = cluster;
  const { DNS_ADDRESS, DNS_DOMAIN } = clusterProofParameters(spec);
  return runStep(
    `${name}-addons`,
    "addons",
    first.target,
    {
      CNI_MANIFEST: cluster.podNetwork,
      KUBEADM_CONFIG: initConfiguration(cluster.kubeadm, first),
      DRAIN_RBAC: drainRbac(),
      DNS_ADDRESS,
      DNS_DOMAIN,
    },
    {
      parent: cluster,
      // A host runs one step at a time, and the next control plane's join waits for that of this one.
      dependsOn: controlPlanes.filter(({ host }) => host === first).map(({ joined }) => joined),
      runsAgainFor: { RESTORED: cluster.restoreId },
    },
  );
}
