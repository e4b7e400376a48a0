// Works out what a host must have for its role, and builds the parameters of the preflight, which checks that before anything is installed.
import { minor as minorOf } from "semver";

import { allPodsOf, staticPodPortsOf } from "../../../config/facts/staticPods";
import {
  endpointOf,
  endpointText,
  isKubernetesNode,
  loadBalancerHostsOf,
  loadBalancerOfRole,
  managedLoadBalancerOf,
  type Role,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { podNetworkOf } from "../../network/podNetwork";
import type { StepParameters } from "../../steps/steps";
import { lowestVersionParameter } from "../kubernetes/containerd";
import { kubeletConfiguration } from "../kubernetes/kubeadm";
import { firewallCheckParameters } from "./firewall";
import { rolePortsOf } from "./ports";

/** What a host must have for a role. */
interface Minimum {
  readonly cpus: number;
  readonly memoryMib: number;
  /** Free space in /var/lib. */
  readonly diskMib: number;
}

/** The CPUs and the memory of a control plane node are the limits of kubeadm's own preflight. */
const minimums: Readonly<Record<Role, Minimum>> = {
  "load-balancer": { cpus: 1, memoryMib: 128, diskMib: 512 },
  etcd: { cpus: 1, memoryMib: 512, diskMib: 2048 },
  "control-plane": { cpus: 2, memoryMib: 1700, diskMib: 4096 },
  worker: { cpus: 1, memoryMib: 700, diskMib: 4096 },
};

/** Builds the parameters of the preflight that are the same for every host of a role. components/steps/host.ts explains each of them. */
export function preflightParameters(
  role: Role,
  spec: Spec,
): Omit<StepParameters["preflight"], "HOST_NAME" | "ADDRESS" | "ROLE" | "CLUSTER_ID"> {
  const { cpus, memoryMib, diskMib } = minimums[role];
  const isNode = isKubernetesNode(role);
  const pods = role === "control-plane" ? allPodsOf(spec) : [];
  const podFiles = pods
    .flatMap(({ manifest, files }) => [manifest, ...files])
    .map((file) => file.path);
  return {
    PORTS: [...rolePortsOf(role, spec).listening, ...staticPodPortsOf(pods)].join(" "),
    MINIMUM_CPUS: String(cpus),
    MINIMUM_MEMORY_MIB: String(memoryMib),
    MINIMUM_DISK_MIB: String(diskMib),
    CGROUP_V1: isNode && !startsOnCgroupV1(spec) ? "refused" : "accepted",
    KUBERNETES_VERSION: isNode ? spec.kubernetes.version : "",
    ROLLBACK_FROM: isNode ? spec.kubernetes.rollback?.from : undefined,
    CONTAINERD_PACKAGE: isNode ? spec.containerd.package : "",
    POD_SUBNET: isNode ? spec.network.podSubnet : "",
    SERVICE_SUBNET: isNode ? spec.network.serviceSubnet : "",
    IPV6_POD_SUBNET: isNode ? spec.network.ipv6?.podSubnet : undefined,
    IPV6_SERVICE_SUBNET: isNode ? spec.network.ipv6?.serviceSubnet : undefined,
    POD_RESOLV_CONF: isNode
      ? String(kubeletConfiguration(spec.kubernetes.kubelet)["resolvConf"])
      : "",
    NETWORK_CARD_FOR: isNode && podNetworkOf(spec).needsNetworkCard ? spec.network.cni.plugin : "",
    KERNEL_NEEDS: isNode ? podNetworkOf(spec).kernelNeeds.join(" ") : "",
    ...(isNode ? endpointCheckParameters(spec) : { REACH: "", SUSPECTED: "" }),
    VIRTUAL_IP: loadBalancerOfRole(role, spec)?.virtualIp ?? "",
    ENDPOINT: role === "control-plane" ? endpointText(spec) : "",
    ...(isNode && lowestVersionParameter(spec)),
    ...(isNode && spec.localStorage?.enabled && { VOLUMES_DIRECTORY: spec.localStorage.directory }),
    ...firewallCheckParameters(spec),
    ...(pods.length > 0 && { POD_FILES: [...new Set(podFiles)].join(" ") }),
  };
}

/** Whether a node starts on cgroup v1. Since 1.35, the kubelet and kubeadm's preflight refuse it, unless each has a setting for it. */
export function startsOnCgroupV1({ kubernetes }: Spec): boolean {
  const { version, kubelet, ignorePreflightErrors } = kubernetes;
  return (
    minorOf(version) < 35 ||
    (kubelet["failCgroupV1"] === false &&
      ignorePreflightErrors.some((name) => /^(all|SystemVerification)$/i.test(name)))
  );
}

/**
 * Says how a node checks that it reaches the API's endpoint. The preflight connects to the address and the port in `REACH`. For a line
 * `peer ADDRESS` in `SUSPECTED`, it only looks for a route. The virtual IP gets such a line, because no host has that address yet.
 *
 * The routes to other hosts are compared when all preflights have passed (conflicts.ts). As parameters they would make all preflights
 * run again for each new host.
 */
function endpointCheckParameters(
  spec: Spec,
): Pick<StepParameters["preflight"], "REACH" | "SUSPECTED"> {
  const { host, port } = endpointOf(spec);
  if (host === managedLoadBalancerOf(spec)?.virtualIp) {
    return { REACH: "", SUSPECTED: `peer ${host} the API's endpoint\n` };
  }
  // Only our own load balancer is tested. Another one may be silent while it has no servers, and a name may have several addresses.
  const isOurs = loadBalancerHostsOf(spec).some(({ address }) => address === host);
  return { REACH: isOurs ? `${host} ${port}` : "", SUSPECTED: "" };
}
