// Registers the step `join`, for the components `ControlPlaneNode` and `WorkerNode`.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { specWithOverrides } from "../../../config/facts/ownSettings";
import type { NodeSpec } from "../../../config/schema/spec";
import { runStep, type Dependencies, type StepInputs } from "../../engine/command";
import { digestOf } from "../../engine/placeholders";
import { printedIdOf } from "../../engine/printed";
import { clientEnvironmentLines } from "../../render/kubernetes/failover";
import { joinConfiguration, kubeletArguments } from "../../render/kubernetes/kubeadm";
import { patchesAtJoin, patchesParameter, withPatches } from "../../render/kubernetes/ownSettings";
import type { Host, HostWithSecrets } from "../hosts/host";
import type { ClusterContext } from "./clusterContext";

/** A node of the cluster, with its join. */
export interface JoinedNode {
  readonly spec: NodeSpec;
  readonly host: Host;
  /** The resource of the step `join`. The step does not join a host again that is a member already. */
  readonly joined: remote.Command;
  /** The UID of the Node object. A new UID means that the host has joined again. It is `-` if the join has never run. */
  readonly uid: pulumi.Output<string>;
}

/** The options in which the joins of control plane nodes and workers differ. */
export interface JoinOptions {
  readonly parent: pulumi.Resource;
  /** What must have ended before the join begins. */
  readonly dependsOn: Dependencies;
  /** A worker's join credential (secret). A control plane node joins with the administrator's kubeconfig, which it has anyway. */
  readonly credential?: pulumi.Input<string | undefined>;
}

/** Runs `kubeadm join` on a control plane node or a worker. */
export function joinCluster(
  cluster: ClusterContext,
  { spec, host, secretsInstalled }: HostWithSecrets & { readonly spec: NodeSpec },
  { parent, dependsOn, credential }: JoinOptions,
): JoinedNode {
  const joined = runStep(host, "join", {
    parameters: { ...joinParameters(cluster, { spec, host }), JOIN_KUBECONFIG: credential },
    parent,
    runsAgainFor: {
      RESTORED: cluster.restoreId,
      AFTER_MAINTENANCE: afterMaintenance(cluster, host),
    },
    dependsOn: [secretsInstalled, ...dependsOn],
    secret: credential !== undefined,
    publicOutput: true,
  });
  return { spec, host, joined, uid: pulumi.unsecret(printedIdOf(joined)) };
}

/** Returns the parameters of the step `join` for a node. */
export function joinParameters(
  cluster: ClusterContext,
  { spec, host }: Pick<JoinedNode, "spec" | "host">,
): StepInputs<"join"> {
  const role = host.role === "control-plane" ? "control-plane" : "worker";
  const patches = patchesAtJoin(cluster.spec, spec);
  const { kubernetes } = specWithOverrides(cluster.spec, spec);
  // A rollback of Kubernetes may restore a snapshot that lacks a worker's Node. That worker must join again with the older kubelet, for
  // which it needs the last three parameters below.
  const isRestoredWorker = role === "worker" && cluster.restoreId !== "";
  const rollback = isRestoredWorker ? kubernetes.rollback : undefined;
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
 * Returns a value for `runsAgainFor` that changes when a node returns from maintenance. The node then runs its join once more,
 * because its Node may have been deleted meanwhile.
 *
 * If the last smoke test (the step `verify`) has left the node out, the value is new: a digest of that test's output. Otherwise the value
 * is copied from the node's last join in the state, so that the join does not run again.
 *
 * @returns `undefined` for a node that has never been in maintenance.
 */
export function afterMaintenance({ state }: ClusterContext, host: Host): string | undefined {
  // The smoke test's parameter NODES has a line for each node. The line begins with the node's name, and ends with `maintenance` if the
  // node was left out.
  const nodes = state.registered("verify")?.NODES ?? "";
  const maintenanceLine = new RegExp(`^${host.name.replaceAll(".", "\\.")} .* maintenance$`, "m");
  if (maintenanceLine.test(nodes)) return digestOf(JSON.stringify(state.printed("verify")));
  return state.registered(`${host.name}-join`)?.AFTER_MAINTENANCE;
}
