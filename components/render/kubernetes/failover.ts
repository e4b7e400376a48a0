// Builds the steps' parameters for `failover: fast`, with which kubelets and controller managers notice a dead API server sooner.
import { clientEnvironmentOf, failoverServerOf } from "../../../config/facts/failover";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import type { Values } from "../../steps/steps";

/** Builds the parameters of the step `use-load-balancer`, for the run and for the plan. */
export function failoverParameters(spec: Spec, node: HostAddress): Values<"use-load-balancer"> {
  return {
    ADDRESS: node.address,
    KUBERNETES_VERSION: spec.kubernetes.version,
    CONTROL_PLANES: spec.controlPlanes.map(({ name }) => name).join(" "),
    FAILOVER_SERVER: failoverServerOf(spec, node),
  };
}

/**
 * Names the control plane nodes in maintenance. Such a node may miss an upgrade, and the load balancer could then lead to its older API
 * server. So until it is back, the kubelets and controller managers of the other control plane nodes use their own API servers.
 */
export function controlPlaneNamesInMaintenance({ controlPlanes }: Spec): string {
  return controlPlanes.flatMap(({ name, maintenance }) => (maintenance ? name : [])).join(" ");
}

/** Builds the parameter `CLIENT_ENVIRONMENT`: a line `NAME=VALUE` for each variable that shortens the wait for a dead connection. */
export function clientEnvironmentLines(spec: Spec): string | undefined {
  const lines = clientEnvironmentOf(spec).map(({ name, value }) => `${name}=${value}`);
  return lines.length === 0 ? undefined : lines.join("\n");
}
