import type { Suite } from "../suite/suite";

/** A network that only the VPN routes. It is the pod network that `init` would propose. */
export const behindVpn = "10.244.0.0/16";

/**
 * Gives hosts what Tailscale would: an interface with a /32 and the MTU 1280, and a routing table that comes before the main one.
 *
 * @param routed further networks for that table.
 */
export async function addVpn(
  suite: Suite,
  hosts: readonly string[],
  routed: readonly string[] = [],
): Promise<void> {
  const commands = (last: number): string => `set -e
    ip link add vpn0 mtu 1280 up type vxlan id 99 dstport 4790
    ip address add 100.70.0.${last}/32 dev vpn0
    ip rule add priority 5270 lookup 52
    for network in 100.70.0.0/24 ${routed.join(" ")}; do ip route add $network dev vpn0 table 52; done`;
  await Promise.all(hosts.map((host, index) => suite.outputOf(host, commands(index + 11))));
}
