import { hasFastFailover } from "../../../config/facts/failover";
import { portEntriesOf } from "../../../config/facts/forwardedPorts";
import { hasApiGuard } from "../../../config/facts/guards";
import { hasEtcd, loadBalancerOfRole, type Role } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { hasFirewall } from "./firewall";
import { loadBalancerServices } from "./monitoring";

/** The packages that a node has in the version of Kubernetes. */
export const kubernetesPackages: readonly string[] = ["kubeadm", "kubectl", "kubelet"];

/** Packages that the product's own steps, the kubelet, kube-proxy and pod networks use on a node, in any version. */
const nodePackages = [
  "ca-certificates",
  "conntrack",
  "curl",
  "ethtool",
  "iproute2",
  "iptables",
  "jq",
  "kmod",
  // The only package here that comes from Kubernetes' repository.
  "kubernetes-cni",
  "openssl",
  "socat",
];
const rolePackages: Readonly<Record<Role, readonly string[]>> = {
  "load-balancer": [],
  etcd: ["ca-certificates", "curl", "jq", "openssl"],
  // `host` and `ping` test the cluster's network, and `kubeadm-ha drill` disconnects a control plane with nftables.
  "control-plane": [...nodePackages, "bind9-host", "iputils-ping", "nftables"],
  worker: nodePackages,
};
const balancerPackages = ["ca-certificates", "curl", "iproute2", "openssl", "socat"];

/** The packages that a host needs only with some settings. */
const optionalPackages = {
  repository: ["restic"],
  nginx: ["libnginx-mod-stream"],
  // Its rules reset the connections to a sick API server.
  apiGuard: ["nftables"],
  // Its rules drop VRRP packets of other hosts.
  virtualIp: ["nftables"],
  // Its rules take a node out of the forwarded ports.
  forwardedPorts: ["nftables"],
  firewall: ["nftables"],
  // `kubeadm-ha drill node` disconnects a worker with it.
  failover: ["nftables"],
  // Its rules protect the metrics. The exporter asks systemd for the state of services over D-Bus.
  monitoring: ["nftables", "dbus"],
};
const exporter = "prometheus-node-exporter";

/** All packages that {@link packagesOf} can name, with any role and any settings. */
export const allRolePackages: readonly string[] = [
  ...new Set([
    ...Object.values(rolePackages).flat(),
    ...balancerPackages,
    ...Object.values(optionalPackages).flat(),
    "haproxy",
    "nginx",
    "keepalived",
    exporter,
  ]),
];

/** The packages that a role needs in any version. Services, whose packages have the same names, must not start with the package's own configuration. */
export function packagesOf(role: Role, spec: Spec): { PACKAGES: string; SERVICES: string } {
  const { backup, monitoring } = spec;
  const balancer = loadBalancerOfRole(role, spec);
  const services = [
    ...loadBalancerServices(role, spec),
    ...(monitoring === undefined ? [] : [exporter]),
  ];
  const packages = new Set([
    ...rolePackages[role],
    ...(hasEtcd(role, spec) && backup.enabled && backup.repository !== undefined
      ? optionalPackages.repository
      : []),
    ...(balancer === undefined ? [] : balancerPackages),
    ...(balancer?.kind === "nginx" ? optionalPackages.nginx : []),
    ...(hasApiGuard(spec, balancer) ? optionalPackages.apiGuard : []),
    ...(balancer?.virtualIp === undefined ? [] : optionalPackages.virtualIp),
    ...(role === "worker" && portEntriesOf(spec).length > 0 ? optionalPackages.forwardedPorts : []),
    ...(role === "worker" && hasFastFailover(spec) ? optionalPackages.failover : []),
    ...(monitoring === undefined ? [] : optionalPackages.monitoring),
    ...(hasFirewall(spec) ? optionalPackages.firewall : []),
    ...services,
  ]);
  return { PACKAGES: [...packages].join(" "), SERVICES: services.join(" ") };
}

/** Upstream's release archives of etcd. */
export const etcdReleases = "https://github.com/etcd-io/etcd/releases/download";
