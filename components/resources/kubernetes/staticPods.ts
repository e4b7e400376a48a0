// The steps of the setting `staticPods`: the user's own static pods on the control plane nodes, such as kube-vip.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { runStep } from "../../engine/command";
import { podLines, readPodLines } from "../../render/kubernetes/staticPods";
import type { StackHost } from "../../state/state";
import { clusterPart } from "../../steps/repeats";
import { removedHostsOf, siteOfRemoved } from "../hosts/removedHosts";
import type { Cluster } from "./cluster";

/**
 * Installs the user's static pods on one control plane node after the other. A host that has not joined yet only stores them for its join.
 *
 * Such a pod may hold a virtual IP. The control plane nodes that this run removes give that address up first. Otherwise they would claim
 * it as soon as the remaining nodes stop listing them as peers.
 *
 * @returns the steps' resources. Every step that needs the API must wait for them, since the pods may be its endpoint.
 */
export function installStaticPods(cluster: Cluster): readonly remote.Command[] {
  const {
    spec,
    state,
    config,
    kubeadm,
    pki,
    controlPlanes,
    endpointReady,
    beforeJoins: parent,
  } = cluster;
  // The steps wait until every control plane node has the cluster's keys, and the load balancers, if any, accept connections.
  const prepared = [...controlPlanes.map((node) => node.secretsInstalled), ...endpointReady];
  const steps = releaseVirtualIps(cluster, prepared);
  const wantsPods = (spec.staticPods ?? []).length > 0;
  for (const { host } of controlPlanes) {
    // A node that has had the step keeps it even without pods, because this step is also what removes the last pod.
    const hadStep = state.has(`${host.name}-static-pods`);
    if (!wantsPods && !hadStep) continue;
    const parameters = {
      CLUSTER_ID: pki.clusterId,
      ENDPOINT: kubeadm.endpoint,
      PODS: config.secretFiles.apply((secrets) => podLines(spec, host, secrets)),
    };
    // The step may restart the kubelet, so it runs in the node's turn.
    const last = cluster.turns.take(host, "static-pods", [...prepared, steps.at(-1)], (dependsOn) =>
      runStep(host, "update-static-pods", {
        parameters,
        parent,
        dependsOn,
        secret: true,
      }),
    );
    steps.push(last);
  }
  return steps;
}

/**
 * Lets the removed control plane nodes give their virtual IPs up in the step `leave`, one after the other. A host's teardown would be too
 * late, because its etcd member is gone by then.
 */
function releaseVirtualIps(
  cluster: Cluster,
  dependsOn: readonly pulumi.Resource[],
): remote.Command[] {
  const { state, config, kubeadm, beforeJoins: parent } = cluster;
  const steps: remote.Command[] = [];
  for (const host of removedHostsWithVirtualIp(cluster)) {
    const step = runStep(siteOfRemoved(host, "static-pods", state, config), "leave", {
      parameters: { ENDPOINT: kubeadm.endpoint },
      parent,
      dependsOn: [...dependsOn, steps.at(-1)],
      // The user may have put the host back into the stack file for a run that started its pods again, and then failed. So this step must
      // run again when the host is removed once more. The cluster's repetition number changes in that case (plan/unfinished.ts).
      runsAgainFor: { ATTEMPT: String(config.repeats?.[clusterPart] ?? 0) },
    });
    steps.push(step);
  }
  return steps;
}

/** Returns the removed hosts whose pods had a virtual IP. The step's parameter `PODS` lists such an IP in a line of the kind `address`. */
function removedHostsWithVirtualIp({ state, config }: Cluster): StackHost[] {
  return removedHostsOf(state, config).filter(({ name }) =>
    readPodLines(state.applied(`${name}-static-pods`)?.PODS).some(({ kind }) => kind === "address"),
  );
}
