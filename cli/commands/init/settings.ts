// Builds the settings that `kubeadm-ha init` proposes for a new cluster, from what it has learned about the hosts. That includes pod and
// service networks which collide with none of the hosts' own.
import { long2ip, Netmask } from "netmask";
import { z } from "zod";

import { Failure } from "../../../config/common/failure";
import type { Tree } from "../../../config/common/tree";
import type { Subnets } from "../../../config/facts/dualStack";
import { isKubernetesNode, type Role } from "../../../config/facts/topology";
import { kubernetes } from "../../../config/schema/kubernetes";
import { network } from "../../../config/schema/network";
import { cidr, hostOrAddress, machineAddress } from "../../../config/schema/values";
import { networkIn } from "../../shared/setup/facts";
import { commonLogin, withAccess } from "../../shared/setup/loginSettings";
import type { Overrides } from "../../shared/setup/overrides";
import { podNetworkFor } from "../../shared/setup/proposedNetwork";
import type { Survey } from "../../shared/setup/survey";
import { proposesContainerdIo } from "./containerd";
import { ipv6AddressFor, randomIpv6Subnets } from "./dualStack";
import { namesOf } from "./names";
import { reservationsFor } from "./reservations";

/** The load balancer's port if it runs on the control plane nodes. It cannot have 6443 there, because the API servers do. */
const portOnControlPlanes = 8443;

/** The defaults of the section `network`, which the new file leaves out. */
const defaults = network.parse({});

/** Returns the settings of the new stack file, before validation: the proposals, overridden by the user's choices. */
export function settingsOf(
  { hosts, access }: Survey,
  overrides: Overrides,
  isDualStack = false,
): Tree {
  const virtualIp = overrides.get("loadBalancer.virtualIp", machineAddress);
  const names = namesOf(hosts);
  const reservations = reservationsFor(hosts, overrides);
  // Builds the stack file's entries for all hosts of a role.
  const entriesOf = (role: Role): Tree[] =>
    hosts.flatMap((host, i) => {
      if (host.role !== role) return [];
      const ipv6Address = isDualStack && isKubernetesNode(role) ? ipv6AddressFor(host) : undefined;
      return {
        name: names[i],
        address: host.address,
        ...(ipv6Address && { ipv6Address }),
        ...(host.schedulable === true && { schedulable: true }),
        ...(isKubernetesNode(role) && reservations.ofNode(host)),
        ssh: host.login,
      };
    });
  const balancers = entriesOf("load-balancer");
  const etcdHosts = entriesOf("etcd");
  const kind = overrides.get("loadBalancer.kind", z.string());
  // Without dedicated hosts, HAProxy runs on the control plane nodes, unless the user manages the load balancer, or wants none.
  const placementWithoutHosts =
    kind === "existing" || kind === "none"
      ? {}
      : { onControlPlanes: true, port: portOnControlPlanes };
  // The cluster's networks must not contain the API's address either. An endpoint that is a DNS name adds nothing here.
  const endpoints = ["endpoint", "loadBalancer.endpoint", "loadBalancer.virtualIp"].flatMap(
    (path) => networkIn(overrides.get(path, hostOrAddress) ?? ""),
  );
  const used = [...hosts.flatMap(({ facts }) => facts.networks), ...endpoints];
  const { podSubnet, serviceSubnet } = freeSubnets(
    // Tailscale has routes to single addresses of this range, but drops the packets of all others too.
    used.some(overlaps(carrierNat)) ? [...used, carrierNat] : used,
    hosts.length,
    {
      podSubnet: overrides.get("network.podSubnet", cidr),
      serviceSubnet: overrides.get("network.serviceSubnet", cidr),
    },
  );
  const version = overrides.get("kubernetes.version", kubernetes.shape.version);
  const hasContainerdIo = version !== undefined && proposesContainerdIo(hosts, version, overrides);
  const controlPlanes = entriesOf("control-plane");
  const balancerCount = balancers.length > 0 ? balancers.length : controlPlanes.length;
  // `failover: fast` shortens Kubernetes' timers for a dead node. It is proposed if no single machine's failure takes the API down.
  const survivesMachineFailure =
    virtualIp !== undefined && controlPlanes.length > 1 && balancerCount > 1;
  const plugin = podNetworkFor(hosts, overrides);
  // The user's own settings of a pod network need its name beside them.
  const namesPlugin = plugin !== defaults.cni.plugin || overrides.has("network.cni");
  const ownNetwork = {
    ...(podSubnet !== defaults.podSubnet && { podSubnet }),
    ...(serviceSubnet !== defaults.serviceSubnet && { serviceSubnet }),
    ...(isDualStack && { ipv6: randomIpv6Subnets() }),
    ...(namesPlugin && { cni: { plugin } }),
  };
  const proposed = {
    ...(survivesMachineFailure && { failover: "fast" }),
    kubernetes: { version, ...reservations.shared },
    ...(hasContainerdIo && { containerd: { package: "containerd.io" } }),
    ssh: commonLogin(hosts.map(({ login }) => login)),
    loadBalancer: {
      kind: "haproxy",
      ...(balancers.length > 0 ? { hosts: balancers } : placementWithoutHosts),
    },
    ...(etcdHosts.length > 0 && { etcd: { topology: "external", hosts: etcdHosts } }),
    controlPlanes,
    workers: entriesOf("worker"),
    ...(Object.keys(ownNetwork).length > 0 && { network: ownNetwork }),
  };
  return withAccess(overrides.applyTo(proposed), access);
}

const carrierNat = new Netmask("100.64.0.0/10");

/** Where to look for free networks, in this order: two private ranges that avoid Docker's first choices, and the range of carriers' NAT. */
const pools = [new Netmask("10.128.0.0/9"), new Netmask("172.24.0.0/13"), carrierNat];

/**
 * Chooses the pod network and the service network. Each is the default, unless that is too small or overlaps a network in use.
 *
 * @param used the networks that the hosts must reach.
 * @param nodes the number of hosts, which decides the size of the pod network.
 * @param chosen what the user has set. It is kept.
 * @throws Failure if no network is free.
 */
function freeSubnets(
  used: readonly Netmask[],
  nodes: number,
  chosen: { readonly [K in keyof Subnets]?: string | undefined },
): Subnets {
  // Returns the first free network that is large enough, beginning with the default. `other` is the service network if the pod network is
  // being picked, and vice versa. A smaller `bitmask` (prefix length) means a larger network.
  const pick = (key: keyof Subnets, prefixLength: number, other: string | undefined): string => {
    const taken = other === undefined ? used : [...used, new Netmask(other)];
    const candidates = [
      new Netmask(defaults[key]),
      ...pools.flatMap((pool) => subnetsOf(pool, prefixLength)),
    ];
    const free = candidates.find(
      (candidate) => candidate.bitmask <= prefixLength && !taken.some(overlaps(candidate)),
    );
    if (free !== undefined) return free.toString();
    throw new Failure(
      `the hosts have routes to all networks that init would choose for network.${key}`,
      `choose one with --set network.${key}=NETWORK`,
    );
  };
  // Each node gets a /24, and the cluster should be able to double, so one node needs a /23. Each doubling of the nodes takes one more bit:
  // 200 nodes need a /15. The network is never smaller than a /16.
  const podPrefixLength = Math.min(16, 23 - Math.ceil(Math.log2(nodes)));
  const podSubnet = chosen.podSubnet ?? pick("podSubnet", podPrefixLength, chosen.serviceSubnet);
  return { podSubnet, serviceSubnet: chosen.serviceSubnet ?? pick("serviceSubnet", 16, podSubnet) };
}

/** Divides a pool into all its networks with this prefix length. */
function subnetsOf(pool: Netmask, prefixLength: number): Netmask[] {
  const size = 2 ** (32 - prefixLength);
  return Array.from(
    { length: Math.floor(pool.size / size) },
    (_, i) => new Netmask(`${long2ip(pool.netLong + i * size)}/${prefixLength}`),
  );
}

function overlaps(subnet: Netmask): (other: Netmask) => boolean {
  return (other) => subnet.contains(other.base) || other.contains(subnet.base);
}
