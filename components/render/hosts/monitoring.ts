// Works out which metrics a host serves with the setting `monitoring`, and builds the parameters of the step that sets that up.
import { etcdPorts, metricsPorts } from "../../../config/facts/ports";
import {
  hasEtcd,
  isKubernetesNode,
  loadBalancerOfRole,
  type Role,
} from "../../../config/facts/topology";
import type { HostSpec, Spec } from "../../../config/schema/spec";
import type { StepParameters } from "../../steps/steps";
import { exporterUnit, metricsRules } from "./hostMetrics";

/** Returns the ports at which a role serves metrics without a password. */
export function plainMetricsPorts(role: Role, spec: Spec): readonly number[] {
  const isNode = isKubernetesNode(role);
  const balancer = loadBalancerOfRole(role, spec);
  // `metricsPorts.host` is the port of Prometheus' node exporter, which runs on every host.
  const ports: number[] = [metricsPorts.host];
  if (isNode) ports.push(metricsPorts.kubeProxy);
  if (hasEtcd(role, spec)) ports.push(etcdPorts.metrics);
  if (balancer?.kind === "haproxy") ports.push(balancer.metrics.port);
  return ports;
}

/** Returns the systemd services of a role's load balancer; none if the role has no load balancer. */
export function loadBalancerServices(role: Role, spec: Spec): readonly string[] {
  const balancer = loadBalancerOfRole(role, spec);
  if (balancer === undefined) return [];
  return [balancer.kind, ...(balancer.virtualIp === undefined ? [] : ["keepalived"])];
}

/**
 * Builds the parameters of the step `configure-monitoring`. That step sets up the node exporter (`EXPORTER_UNIT`, a systemd unit), and
 * limits who may read the metrics that need no password (`METRICS_RULES`, for nftables).
 */
export function monitoringParameters(
  { name, address }: HostSpec,
  role: Role,
  spec: Spec,
): StepParameters["configure-monitoring"] {
  // Pods and the user's `scrapers` may read the metrics. The nodes' addresses are not listed, or each new node would change all hosts.
  const readers = [spec.network.podSubnet, ...(spec.monitoring?.scrapers ?? [])];
  const services = [
    ...loadBalancerServices(role, spec),
    ...(isKubernetesNode(role) ? ["kubelet", "containerd"] : []),
  ];
  return {
    HOST_NAME: name,
    ADDRESS: address,
    EXPORTER_PORT: String(metricsPorts.host),
    METRICS_RULES: metricsRules(plainMetricsPorts(role, spec), readers),
    EXPORTER_UNIT: exporterUnit({ address, services }),
  };
}
