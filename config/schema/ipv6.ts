// The schemas of IPv6 addresses and networks in the stack file. IPv6 has many spellings for one address, so they convert each value to the
// canonical one (RFC 5952). Equal addresses are then equal texts.
//
// IPv6 only ever comes in addition to IPv4 (dual stack), and IPv4 is the first family. An API server's address must be of the first family.
// So the endpoint, etcd and the load balancers need no IPv6, and a host is still identified by its IPv4 address.
import { isIPv6 } from "node:net";

import { Netmask } from "netmask";
import { z } from "zod";

/** The networks that a stack file must not use, each with its words for a message. They are neither global nor unique local (RFC 4291). */
const specialNetworks = [
  ["::/8", "a loopback, unspecified or IPv4-mapped address"],
  ["fe80::/10", "a link-local address"],
  ["ff00::/8", "a multicast address"],
] as const;

const addressMessage = "must be an IPv6 address such as 2001:db8:1::11";
const networkMessage = "must be an IPv6 network such as fd12:3456:789a::/56";

// In both schemas, `abort` skips the later checks, which would throw on a text that is no address. `overwrite` replaces the parsed value.

/** An IPv6 address at which other hosts can reach a machine. */
export const ipv6Address = z
  .string(addressMessage)
  .regex(/^[0-9A-Fa-f:]+$/, { error: addressMessage, abort: true })
  .refine(isIPv6, { error: addressMessage, abort: true })
  .refine((address) => specialKindOf(address) === undefined, { error: whySpecial })
  .overwrite(canonicalAddress);

/** An IPv6 network in CIDR notation, written with its network address. */
export const ipv6Cidr = z
  .string(networkMessage)
  .regex(/^[0-9A-Fa-f:]+\/(12[0-8]|1[01]\d|[1-9]?\d)$/, { error: networkMessage, abort: true })
  .refine((network) => isIPv6(addressOf(network)), { error: networkMessage, abort: true })
  .refine((network) => new Netmask(network).base === canonicalAddress(addressOf(network)), {
    error: ({ input }) =>
      `must be written with its network address, ${new Netmask(String(input)).base}`,
  })
  .refine((network) => specialKindOf(addressOf(network)) === undefined, { error: whySpecial })
  .overwrite((network) => network.replace(/^[^/]+/, canonicalAddress));

/** The canonical spelling of an IPv6 address. Any other text, such as a name or an IPv4 address, stays as it is. */
export function canonicalAddress(text: string): string {
  // `base` is a network's first address in canonical spelling. Without a prefix length, that is the address itself.
  return isIPv6(text) ? new Netmask(text).base : text;
}

/** The canonical spelling of each address or network in a list with commas, such as kubeadm's `podSubnet` or the kubelet's `node-ip`. */
export function canonicalList(text: string): string {
  return text
    .split(",")
    .map((item) => item.trim().replace(/^[^/]+/, canonicalAddress))
    .join(",");
}

function addressOf(network: string): string {
  return network.replace(/\/.*/, "");
}

function specialKindOf(address: string): string | undefined {
  return specialNetworks.find(([network]) => new Netmask(network).contains(address))?.[1];
}

function whySpecial({ input }: { readonly input: unknown }): string {
  const address = addressOf(String(input));
  return `${address} is ${specialKindOf(address) ?? ""}; use global or unique local addresses`;
}
