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
 * Removed nodes give their virtual IPs up first. Otherwise they would claim the address once the others stop listing them as peers.
 *
 * @returns the Commands that every step that needs the API must wait for, because the pods may serve the endpoint.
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
  const prepared = [...controlPlanes.map((node) => node.secretsInstalled), ...endpointReady];
  const steps = releaseVirtualIps(cluster, prepared);
  const wantsPods = (spec.staticPods ?? []).length > 0;
  for (const { host } of controlPlanes) {
    // A node that has had the step keeps it, because the step also removes the last pod.
    const hadStep = state.has(`${host.name}-static-pods`);
    if (!wantsPods && !hadStep) continue;
    const parameters = {
      CLUSTER_ID: pki.clusterId,
      ENDPOINT: kubeadm.endpoint,
      PODS: config.secretFiles.apply((secrets) => podLines(spec, host, secrets)),
    };
    // The kubelet may restart, so `turns.take` puts the checks of the node's applications around the step.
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
    // The stack file no longer has the host's SSH login, so `siteOfRemoved` takes the login of `<host>-static-pods` from the state.
    const step = runStep(siteOfRemoved(host, "static-pods", state, config), "leave", {
      parameters: { ENDPOINT: kubeadm.endpoint },
      parent,
      dependsOn: [...dependsOn, steps.at(-1)],
      // Since this step last ran, an unfinished run may have listed the host again, and started its pods. The cluster's number in `repeats`
      // grows after an unfinished run, and makes the step run again.
      runsAgainFor: { ATTEMPT: String(config.repeats?.[clusterPart] ?? 0) },
    });
    steps.push(step);
  }
  return steps;
}

/** In the parameter `PODS`, a line of the kind `address` names the virtual IP of a pod. */
function removedHostsWithVirtualIp({ state, config }: Cluster): StackHost[] {
  return removedHostsOf(state, config).filter(({ name }) =>
    readPodLines(state.applied(`${name}-static-pods`)?.PODS).some(({ kind }) => kind === "address"),
  );
}
