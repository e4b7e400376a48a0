import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { specOfHost } from "../../../config/facts/ownSettings";
import type { NodeSpec } from "../../../config/schema/spec";
import { runStep, type After, type StepInputs } from "../../engine/command";
import { digestOf } from "../../engine/placeholders";
import { joinedAs } from "../../engine/printed";
import { clientEnvironmentLines } from "../../render/kubernetes/failover";
import { joinConfiguration, kubeletArguments } from "../../render/kubernetes/kubeadm";
import { firstPatches, patchesParameter, withPatches } from "../../render/kubernetes/ownSettings";
import type { Host, HostWithSecrets } from "../hosts/host";
import type { ClusterContext } from "./clusterContext";

/** A member of the cluster. */
export interface JoinedNode {
  readonly spec: NodeSpec;
  readonly host: Host;
  /** The join, which does nothing on a host that is a member already. */
  readonly joined: remote.Command;
  /** The Node's UID: a new one means that the host joined again. See {@link joinedAs}. */
  readonly uid: pulumi.Output<string>;
}

/** What differs between the joins of control planes and workers. */
export interface JoinOptions {
  readonly parent: pulumi.Resource;
  /** What must have ended before the join begins. */
  readonly dependsOn: After;
  /** Changes when the join credential was written, which the join deletes. */
  readonly credential?: pulumi.Input<string>;
}

/** Runs `kubeadm join` on a control plane or a worker. */
export function joinCluster(
  cluster: ClusterContext,
  { spec, host, secretsInstalled }: HostWithSecrets & { readonly spec: NodeSpec },
  { parent, dependsOn, credential = "" }: JoinOptions,
): JoinedNode {
  const { credentials } = cluster.pki.keys;
  const joined = runStep(host, "join", {
    parameters: joinParameters(cluster, { spec, host }),
    parent,
    runsAgainFor: {
      RESTORED: cluster.restoreId,
      CREDENTIAL: credential,
      CREDENTIALS: credentials > 1 ? String(credentials) : undefined,
      AFTER_MAINTENANCE: afterMaintenance(cluster, host),
    },
    dependsOn: [secretsInstalled, ...dependsOn],
    publicOutput: true,
  });
  return { spec, host, joined, uid: joinedAs(joined) };
}

/** What the step `join` needs to know of a node. */
export function joinParameters(
  cluster: ClusterContext,
  { spec, host }: Pick<JoinedNode, "spec" | "host">,
): StepInputs<"join"> {
  const role = host.role === "control-plane" ? "control-plane" : "worker";
  const patches = firstPatches(cluster.spec, spec);
  const { kubernetes } = specOfHost(cluster.spec, spec);
  const rollback = role === "worker" && cluster.restoreId !== "" ? kubernetes.rollback : undefined;
  return {
    ROLE: role,
    ADDRESS: host.address,
    CLUSTER_ID: cluster.pki.clusterId,
    ENDPOINT: cluster.kubeadm.endpoint,
    KUBECONFIG_USER: host.kubeconfigUser,
    KUBEADM_CONFIG: joinConfiguration(withPatches(cluster.kubeadm, patches), spec, role),
    ...patchesParameter(patches),
    ETCD_TOPOLOGY: cluster.spec.etcd.topology,
    ROLLBACK_FROM: rollback?.from,
    KUBELET_ARGUMENTS: rollback && kubeletArguments(kubernetes.kubeletArguments),
    CLIENT_ENVIRONMENT: rollback && clientEnvironmentLines(cluster.spec),
  };
}

/**
 * Makes a node get the join credential and run its join once more when its maintenance ends: its Node may have been deleted meanwhile.
 * The value comes from the last verification that has left the node out, and then stays, so that later runs do not repeat these steps.
 *
 * @returns `undefined` for a node that has never been in maintenance.
 */
export function afterMaintenance({ state }: ClusterContext, host: Host): string | undefined {
  const nodes = state.registered("verify")?.NODES ?? "";
  return new RegExp(`^${host.name.replaceAll(".", "\\.")} .* maintenance$`, "m").test(nodes)
    ? digestOf(JSON.stringify(state.printed("verify")))
    : state.registered(`${host.name}-join`)?.AFTER_MAINTENANCE;
}
