// Lists the ports of each role, grouped by who must reach them. The preflight and the firewall use these lists. Kubernetes' own ports are
// those of the page "Ports and Protocols" on kubernetes.io.
import { sharedFormerBalancerOf } from "../../../config/facts/formerLoadBalancer";
import { portEntriesOf } from "../../../config/facts/forwardedPorts";
import {
  apiServerPort,
  etcdPorts,
  ingressPorts,
  metricsPorts,
  nginxHealthPort,
  nodeHealthPorts,
} from "../../../config/facts/ports";
import {
  hasEtcd,
  isKubernetesNode,
  loadBalancerOfRole,
  type Role,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { podNetworkOf } from "../../network/podNetwork";
import { plainMetricsPorts } from "./monitoring";

/** The ports of a host. All but {@link RolePorts.overlay} are TCP ports. */
export interface RolePorts {
  /** The ports at which the role's programs listen, and which must therefore be free. */
  readonly listening: readonly number[];
  /** The ports that lead to the Kubernetes API. */
  readonly api: readonly number[];
  /** The ports that a load balancer forwards to applications. */
  readonly forwarded: readonly number[];
  /** The ports at which only the cluster's other hosts must reach this host. */
  readonly inner: readonly number[];
  /** The UDP ports at which other nodes deliver the packets of pods. */
  readonly overlay: readonly number[];
  /** The ports at which Prometheus reads metrics, besides those of the API. Empty without the setting `monitoring`. */
  readonly metrics: readonly number[];
}

/** The ports that one program contributes to its host. */
type Ports = Partial<RolePorts>;

/** Returns the ports of all programs that a host of this role runs. */
export function rolePortsOf(role: Role, spec: Spec): RolePorts {
  const isControlPlane = role === "control-plane";
  const parts: readonly Ports[] = [
    isControlPlane ? { listening: [apiServerPort], api: [apiServerPort] } : {},
    balancerPorts(role, spec),
    hasEtcd(role, spec) ? etcdMemberPorts : {},
    isKubernetesNode(role) ? nodePorts(spec) : {},
    isControlPlane ? { listening: controllerPorts } : {},
    monitoringPorts(role, spec),
  ];
  const collect = (kind: keyof RolePorts): number[] => [
    ...new Set(parts.flatMap((part) => part[kind] ?? [])),
  ];
  return {
    listening: collect("listening"),
    api: collect("api"),
    forwarded: collect("forwarded"),
    inner: collect("inner"),
    overlay: collect("overlay"),
    metrics: collect("metrics"),
  };
}

const controllerPorts = [metricsPorts.controllerManager, metricsPorts.scheduler];

const etcdMemberPorts: Ports = {
  listening: Object.values(etcdPorts),
  inner: [etcdPorts.clients, etcdPorts.peers],
};

function balancerPorts(role: Role, spec: Spec): Ports {
  const balancer = loadBalancerOfRole(role, spec);
  if (balancer === undefined) return {};
  const { kind, port } = balancer;
  const healthPort = kind === "haproxy" ? balancer.metrics.port : nginxHealthPort;
  // `balancer` may be the stack file's `formerLoadBalancer`, so it takes the place of `loadBalancer` when its forwarded ports are listed.
  const forwarded = portEntriesOf({ ...spec, loadBalancer: balancer }).map(
    ({ entry }) => entry.port,
  );
  return {
    listening: [port, healthPort, ...forwarded],
    // While the cluster moves to a new endpoint on the same hosts, the old endpoint's port also leads to the API. At other times `port`
    // is listed twice, and `collect` drops the duplicate.
    api: [port, sharedFormerBalancerOf(spec)?.port ?? port],
    forwarded,
  };
}

/**
 * Returns the ports of the kubelet, kube-proxy, the pod network and the ingress. The ports of the ingress are `hostPort`s of its pods. No
 * process of the host listens at such a port, so they are not in `listening`.
 */
function nodePorts(spec: Spec): Ports {
  const network = podNetworkOf(spec);
  const ingress = spec.ingress?.enabled === true ? Object.values(ingressPorts) : [];
  return {
    listening: [...nodeHealthPorts, metricsPorts.kubelet, ...network.ports],
    inner: [metricsPorts.kubelet, ...network.innerPorts, ...ingress],
    overlay: network.overlayPorts,
  };
}

function monitoringPorts(role: Role, spec: Spec): Ports {
  if (spec.monitoring === undefined) return {};
  const metrics = [...plainMetricsPorts(role, spec)];
  if (isKubernetesNode(role)) metrics.push(metricsPorts.kubelet);
  if (isKubernetesNode(role) && spec.ingress?.enabled) metrics.push(ingressPorts.health);
  if (role === "control-plane") metrics.push(...controllerPorts);
  // Monitoring adds only one program that listens: the node exporter, at `metricsPorts.host`.
  return { listening: [metricsPorts.host], metrics };
}
