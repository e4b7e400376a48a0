import { long2ip, Netmask } from "netmask";

import { Failure } from "../../../config/failure";
import { network } from "../../../config/schema/network";

/** Where to look for free networks: private addresses, without those that Docker takes first, and then those of carriers' NAT. */
const pools = ["10.128.0.0/9", "172.24.0.0/13", "100.64.0.0/10"].map((pool) => new Netmask(pool));

/** The cluster's networks. */
export interface Subnets {
  readonly podSubnet: string;
  readonly serviceSubnet: string;
}

/**
 * The default networks, or others if the hosts use those.
 *
 * @param used the networks that the hosts must reach.
 * @param chosen what the user has set. It is kept.
 * @throws Failure if no network is free.
 */
export function freeSubnets(
  used: readonly Netmask[],
  nodes: number,
  chosen: { readonly [K in keyof Subnets]?: string | undefined },
): Subnets {
  const defaults = network.parse({});
  const pick = (key: keyof Subnets, bits: number, other: string | undefined): string => {
    const taken = other === undefined ? used : [...used, new Netmask(other)];
    const candidates = [
      new Netmask(defaults[key]),
      ...pools.flatMap((pool) => partsOf(pool, bits)),
    ];
    const free = candidates.find((one) => one.bitmask <= bits && !taken.some(overlaps(one)));
    if (free !== undefined) return free.toString();
    throw new Failure(
      `the hosts have routes to all networks that init would choose for network.${key}`,
      `choose one with --set network.${key}=NETWORK`,
    );
  };
  // Each node gets a /24, and the cluster should be able to double.
  const podBits = Math.min(16, 23 - Math.ceil(Math.log2(nodes)));
  const podSubnet = chosen.podSubnet ?? pick("podSubnet", podBits, chosen.serviceSubnet);
  return { podSubnet, serviceSubnet: chosen.serviceSubnet ?? pick("serviceSubnet", 16, podSubnet) };
}

function partsOf(pool: Netmask, bits: number): Netmask[] {
  const size = 2 ** (32 - bits);
  return Array.from(
    { length: Math.floor(pool.size / size) },
    (_, i) => new Netmask(`${long2ip(pool.netLong + i * size)}/${bits}`),
  );
}

function overlaps(one: Netmask): (other: Netmask) => boolean {
  return (other) => one.contains(other.base) || other.contains(one.base);
}
