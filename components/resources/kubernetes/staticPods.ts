import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { runStep } from "../../engine/command";
import { podLines, readPodLines } from "../../render/kubernetes/staticPods";
import type { StackHost } from "../../state/state";
import { clusterPart } from "../../steps/repeats";
import { removedHostsOf, siteOfRemoved } from "../hosts/removedHosts";
import type { Cluster } from "./cluster";

/**
 * Gives one control plane after the other the user's static pods. One that is no member yet only stores them for its join.
 *
 * Removed control planes give their virtual IPs up first: once the others no longer list such a host as a peer, it would claim the address.
 *
 * @returns what every step that needs the API must wait for, because the pods may serve the endpoint.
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
  for (const node of controlPlanes) {
    // The step stays, because it also removes the last pod.
    if ((spec.staticPods ?? []).length === 0 && !state.has(`${node.host.name}-static-pods`))
      continue;
    const parameters = {
      CLUSTER_ID: pki.clusterId,
      ENDPOINT: kubeadm.endpoint,
      PODS: config.secretFiles.apply((secrets) => podLines(spec, node.host, secrets)),
    };
    const { host } = node;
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

/** Lets the removed control planes give their virtual IPs up, one after the other. */
function releaseVirtualIps(
  cluster: Cluster,
  dependsOn: readonly pulumi.Resource[],
): remote.Command[] {
  const { state, config, kubeadm, beforeJoins: parent } = cluster;
  const steps: remote.Command[] = [];
  for (const host of removedHostsWithVirtualIp(cluster)) {
    const options = {
      parent,
      dependsOn: [...dependsOn, steps.at(-1)],
      // A run in between may have had this host again, and started its pods.
      runsAgainFor: { ATTEMPT: String(config.repeats?.[clusterPart] ?? 0) },
    };
    steps.push(
      runStep(siteOfRemoved(host, "static-pods", state, config), "leave", {
        parameters: { ENDPOINT: kubeadm.endpoint },
        ...options,
      }),
    );
  }
  return steps;
}

/** The removed control planes that have a static pod with a virtual IP. */
function removedHostsWithVirtualIp({ state, config }: Cluster): StackHost[] {
  return removedHostsOf(state, config).filter(({ name }) =>
    readPodLines(state.applied(`${name}-static-pods`)?.PODS).some(({ kind }) => kind === "address"),
  );
}
