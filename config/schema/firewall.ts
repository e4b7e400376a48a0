import { z } from "zod";

import { ipv6Address, ipv6Cidr } from "./ipv6";
import { cidr, ipv4 } from "./values";

const networks = z.array(
  z.union([ipv4, cidr, ipv6Address, ipv6Cidr], {
    error:
      "must be an IP address, or a network that is written with its network address, such as 192.168.1.0/24 or 2001:db8:1::/64",
  }),
);

/** The stack file's section `firewall`: who may connect to the cluster's ports. */
export const firewall = z.strictObject({
  enabled: z
    .boolean()
    .default(true)
    .describe(
      "`false` removes the rules. Set it only if another firewall keeps strangers from the hosts' inner ports, and from the networks of pods and Services.",
    ),
  trustedNetworks: networks
    .optional()
    .describe(
      "Addresses or networks that reach all of the cluster's ports, and may route to pods and Services, as its hosts do. A new host in such a network changes nothing on the other hosts.",
    )
    .meta({ examples: [["192.168.1.0/24"]] }),
  apiFrom: networks
    .optional()
    .describe(
      "Only these addresses or networks reach the Kubernetes API, besides the hosts, the pods and `trustedNetworks`. Include the addresses of a load balancer that you manage yourself. Default: everybody.",
    )
    .meta({ examples: [["10.8.0.0/16"]] }),
  nodePortsFrom: networks
    .optional()
    .describe(
      "Only these addresses or networks reach the node ports of Services, besides the hosts, the pods and `trustedNetworks`. Default: everybody.",
    )
    .meta({ examples: [["10.8.0.0/16"]] }),
});
