import yaml from "js-yaml";

import { reserved, type WantedHost } from "../stack";
import { network, outside, outsideAddress } from "./network";

/**
 * The netplan file of a host: the addresses that podman gives its cards, its default route, and its name servers.
 *
 * @param resolvConf a resolv.conf with the name servers.
 */
export function netplanOf(host: WantedHost, resolvConf: string): string {
  const card = (address: string, subnet: string, ipv6?: string): object => ({
    addresses: [
      `${address}/${subnet.split("/")[1]}`,
      ...(ipv6 === undefined ? [] : [`${ipv6}/64`]),
    ],
  });
  const route = (via: string): object => ({ routes: [{ to: "default", via }] });
  const servers = [...resolvConf.matchAll(/^nameserver\s+(\S+)/gm)].map(([, address]) => address);
  const eth0 = {
    ...card(host.address, network.subnet, host.ipv6Address),
    nameservers: { addresses: servers },
  };
  const eth1 = card(outsideAddress(host.address), outside.subnet);
  const ethernets = host.secondCard
    ? { eth0, eth1: { ...eth1, ...route(outside.gateway) } }
    : { eth0: { ...eth0, ...route(reserved.gateway) } };
  return yaml.dump({ network: { version: 2, ethernets } }).trim();
}
