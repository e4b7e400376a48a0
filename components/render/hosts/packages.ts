// Lists the Debian packages that the step `prepare` installs on a host, by the host's role and the stack's settings.
import { hasFastFailover } from "../../../config/facts/failover";
import { portEntriesOf } from "../../../config/facts/forwardedPorts";
import { hasApiGuard } from "../../../config/facts/guards";
import { hasEtcd, loadBalancerOfRole, type Role } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { hasFirewall } from "./firewall";
import { loadBalancerServices } from "./monitoring";

/** The packages that a node must have in the exact version of Kubernetes. */
export const kubernetesPackages: readonly string[] = ["kubeadm", "kubectl", "kubelet"];

/** The packages that our steps, the kubelet, kube-proxy and pod networks use on a node. Any version will do. */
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
  // The smoke test needs `host` (bind9-host) and `ping`. `kubeadm-ha drill` disconnects a control plane node with nftables.
  "control-plane": [...nodePackages, "bind9-host", "iputils-ping", "nftables"],
  worker: nodePackages,
};
const balancerPackages = ["ca-certificates", "curl", "iproute2", "openssl", "socat"];

/** The packages that a host needs only with some settings. The "rules" below are those of nftables. */
const optionalPackages = {
  // restic copies etcd's snapshots to `backup.repository`.
  repository: ["restic"],
  nginx: ["libnginx-mod-stream"],
  // The guard is a service whose rules reset the connections to an unhealthy API server.
  apiGuard: ["nftables"],
  // Rules drop the VRRP packets of hosts that are not load balancers. ping measures whether the host's link loses packets.
  virtualIp: ["nftables", "iputils-ping"],
  // With rules, a worker stops taking connections to the ports that the load balancers forward to it.
  forwardedPorts: ["nftables"],
  firewall: ["nftables"],
  // With `failover: fast`, `kubeadm-ha drill node` disconnects a worker with nftables.
  failover: ["nftables"],
  // Rules protect the metrics. The exporter asks systemd for the state of services over D-Bus.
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

/**
 * Returns two parameters of the step `prepare`, each a list of names separated by spaces. `PACKAGES` has the packages for a role.
 * `SERVICES` has those of them whose service must not start with the package's default configuration.
 */
export function packagesOf(role: Role, spec: Spec): { PACKAGES: string; SERVICES: string } {
  const { backup, monitoring } = spec;
  const balancer = loadBalancerOfRole(role, spec);
  const services = [
    ...loadBalancerServices(role, spec),
    ...(monitoring === undefined ? [] : [exporter]),
  ];
  const hasRepository = hasEtcd(role, spec) && backup.enabled && backup.repository !== undefined;
  const needed = [...rolePackages[role]];
  if (hasRepository) needed.push(...optionalPackages.repository);
  if (balancer !== undefined) needed.push(...balancerPackages);
  if (balancer?.kind === "nginx") needed.push(...optionalPackages.nginx);
  if (hasApiGuard(spec, balancer)) needed.push(...optionalPackages.apiGuard);
  if (balancer?.virtualIp !== undefined) needed.push(...optionalPackages.virtualIp);
  if (role === "worker" && portEntriesOf(spec).length > 0)
    needed.push(...optionalPackages.forwardedPorts);
  if (role === "worker" && hasFastFailover(spec)) needed.push(...optionalPackages.failover);
  if (monitoring !== undefined) needed.push(...optionalPackages.monitoring);
  if (hasFirewall(spec)) needed.push(...optionalPackages.firewall);
  const packages = new Set([...needed, ...services]);
  return { PACKAGES: [...packages].join(" "), SERVICES: services.join(" ") };
}

/** The URL below which the etcd project publishes its release archives. */
export const etcdReleases = "https://github.com/etcd-io/etcd/releases/download";
