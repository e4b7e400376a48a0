import { hasEtcd, loadBalancerOfRole, type Role } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { loadBalancerServices } from "./monitoring";

/** Packages that the product's own steps, the kubelet and kube-proxy use on a node, beside Kubernetes' own. */
const nodePackages = [
  "ca-certificates",
  "conntrack",
  "curl",
  "ethtool",
  "iptables",
  "jq",
  "kmod",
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

/** What a role needs from the distribution. Services, whose packages have the same names, must not start with the package's own configuration. */
export function packagesOf(role: Role, spec: Spec): { PACKAGES: string; SERVICES: string } {
  const { backup, monitoring } = spec;
  const balancer = loadBalancerOfRole(role, spec);
  const services = [
    ...loadBalancerServices(role, spec),
    ...(monitoring === undefined ? [] : ["prometheus-node-exporter"]),
  ];
  const packages = new Set([
    ...rolePackages[role],
    ...(hasEtcd(role, spec) && backup.enabled && backup.repository !== undefined ? ["restic"] : []),
    ...(balancer === undefined ? [] : balancerPackages),
    ...(balancer?.kind === "nginx" ? ["libnginx-mod-stream"] : []),
    // Its rules drop VRRP packets of other hosts.
    ...(balancer?.virtualIp === undefined ? [] : ["nftables"]),
    // Its rules protect the metrics. The exporter asks systemd for the state of services over D-Bus.
    ...(monitoring === undefined ? [] : ["nftables", "dbus"]),
    ...services,
  ]);
  return { PACKAGES: [...packages].join(" "), SERVICES: services.join(" ") };
}

/** Upstream's release archives of etcd. */
export const etcdReleases = "https://github.com/etcd-io/etcd/releases/download";
