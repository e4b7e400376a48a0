import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { hostEntriesOf } from "../../../config/facts/topology";
import { runStep } from "../../engine/command";
import { connectionOf } from "../../engine/connection";
import { podLines, readPodLines } from "../../render/kubernetes/staticPods";
import { supersededHosts } from "../../state/supersededHosts";
import { clusterPart } from "../../steps/repeats";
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
  const steps = leave(cluster, prepared);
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

/** Lets the removed control planes give their virtual IPs up, one after the other. The next run drops these resources. */
function leave(cluster: Cluster, after: readonly pulumi.Resource[]): remote.Command[] {
  const { name: prefix, state, config, kubeadm, beforeJoins: parent } = cluster;
  const steps: remote.Command[] = [];
  for (const name of removedHolders(cluster)) {
    // The stack file no longer says how to log in.
    const login = state.login(`${name}-static-pods`);
    if (login === undefined) throw new Error(`the state has no SSH login for ${name}`);
    const target = {
      connection: connectionOf({ ...config, logins: new Map([[name, login]]) }, name),
      host: {
        name,
        login,
        bastion: config.bastion,
        usesAgent: config.spec.ssh.agent,
        isRemoved: true,
      },
      roles: ["control-plane"] as const,
      generation: 1,
      isOutOfReach: false,
    };
    const options = {
      parent,
      dependsOn: [...after, steps.at(-1)],
      // A run in between may have had this host again, and started its pods.
      runsAgainFor: { ATTEMPT: String(config.repeats?.[clusterPart] ?? 0) },
    };
    steps.push(
      runStep({ resourceName: `${prefix}-${name}`, target }, "leave", {
        parameters: { ENDPOINT: kubeadm.endpoint },
        ...options,
      }),
    );
  }
  return steps;
}

/** The names of the control planes with a virtual IP that have left the stack file, and that do not count as lost. */
function removedHolders({ state, spec, config }: Cluster): string[] {
  const entries = [...hostEntriesOf(spec), ...config.lostHosts];
  const others = [...entries.map(({ host }) => host), ...supersededHosts(state, entries)];
  return state.hosts
    .filter(({ role }) => role === "control-plane")
    .map(({ name }) => name)
    .filter((name) => !others.some((other) => other.name === name))
    .filter((name) =>
      readPodLines(state.applied(`${name}-static-pods`)?.PODS).some(
        ({ kind }) => kind === "address",
      ),
    )
    .sort();
}
