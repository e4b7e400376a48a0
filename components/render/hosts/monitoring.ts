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

/** The ports at which a role serves metrics without a password. */
export function plainMetricsPorts(role: Role, spec: Spec): readonly number[] {
  const isNode = isKubernetesNode(role);
  const balancer = loadBalancerOfRole(role, spec);
  return [
    metricsPorts.host,
    ...(isNode ? [metricsPorts.kubeProxy] : []),
    ...(hasEtcd(role, spec) ? [etcdPorts.metrics] : []),
    ...(balancer?.kind === "haproxy" ? [balancer.metrics.port] : []),
  ];
}

/** The services of a role's load balancer. */
export function loadBalancerServices(role: Role, spec: Spec): readonly string[] {
  const balancer = loadBalancerOfRole(role, spec);
  if (balancer === undefined) return [];
  return [balancer.kind, ...(balancer.virtualIp === undefined ? [] : ["keepalived"])];
}

/** What a host needs to be readable for Prometheus. */
export function monitoringParameters(
  { name, address }: HostSpec,
  role: Role,
  spec: Spec,
): StepParameters["configure-monitoring"] {
  // The nodes' addresses are not among them: each new node would change all hosts.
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
