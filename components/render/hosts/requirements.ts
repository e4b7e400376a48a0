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

/** For a control plane node, the CPUs and the memory are the minimums that kubeadm's own preflight demands. */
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
  // These are the user's own static pods, such as kube-vip. Their ports and files are checked too.
  const pods = role === "control-plane" ? allPodsOf(spec) : [];
  const podFiles = pods
    .flatMap(({ manifest, files }) => [manifest, ...files])
    .map((file) => file.path);
  // The script takes an empty parameter for "nothing to check". Most checks only apply to Kubernetes nodes.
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
    // Some pod networks need the node's address on a network card, and not on the loopback interface. The value names that network.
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

/**
 * Whether these settings let a node start on cgroup v1. Since 1.35, both the kubelet and kubeadm's preflight refuse it. The user must
 * then turn off both refusals.
 */
export function startsOnCgroupV1({ kubernetes }: Spec): boolean {
  const { version, kubelet, ignorePreflightErrors } = kubernetes;
  return (
    minorOf(version) < 35 ||
    (kubelet["failCgroupV1"] === false &&
      ignorePreflightErrors.some((name) => /^(all|SystemVerification)$/i.test(name)))
  );
}

/**
 * Says how the preflight checks that a node can reach the API's endpoint. There are two ways:
 * - `REACH` is an address and a port, to which the preflight connects.
 * - `SUSPECTED` lists suspected conflicts with other hosts. For a line `peer ADDRESS LABEL`, the preflight only looks for a route to the
 *   address. A virtual IP is checked this way, because no host has that address yet.
 *
 * The other hosts get no `peer` lines here, because each new host would then make all preflights run again. conflicts.ts checks the routes
 * to them after all preflights have passed.
 */
function endpointCheckParameters(
  spec: Spec,
): Pick<StepParameters["preflight"], "REACH" | "SUSPECTED"> {
  const { host, port } = endpointOf(spec);
  if (host === managedLoadBalancerOf(spec)?.virtualIp) {
    return { REACH: "", SUSPECTED: `peer ${host} the API's endpoint\n` };
  }
  // Only the address of one of our load balancers is tested. The user's load balancer may be silent while it has no servers, and a DNS name
  // may have several addresses.
  const isOurs = loadBalancerHostsOf(spec).some(({ address }) => address === host);
  return { REACH: isOurs ? `${host} ${port}` : "", SUSPECTED: "" };
}
