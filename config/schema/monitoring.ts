import { z } from "zod";

import { cidr, ipv4 } from "./values";

/** The stack file's section `monitoring`, which lets Prometheus read the cluster's metrics. */
export const monitoring = z.strictObject({
  scrapers: z
    .array(
      z.union([ipv4, cidr], {
        error: "must be an IPv4 address such as 192.168.1.40, or a network such as 192.168.4.0/24",
      }),
    )
    .min(1)
    .describe(
      "Addresses or networks that may read the metrics: those of your Prometheus servers. For a Prometheus in the cluster, the network of its nodes.",
    )
    .meta({ examples: [["192.168.1.40"]] }),
});
