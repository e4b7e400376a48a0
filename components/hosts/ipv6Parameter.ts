import { ipv6AddressOf } from "../../config/facts/dualStack";
import type { HostAddress } from "../../config/schema/spec";

/** The parameter with a node's IPv6 address. Other hosts, and the nodes of a cluster without dual stack, have no such parameter. */
export function ipv6Parameter(host: HostAddress): { readonly IPV6_ADDRESS?: string } {
  const address = ipv6AddressOf(host);
  return address === undefined ? {} : { IPV6_ADDRESS: address };
}
