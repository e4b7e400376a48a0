// The schema of `loadBalancer.ports`: TCP ports that the load balancers forward to the nodes, besides the Kubernetes API's port.
// `maxConnections` and `idleSeconds` are exported because the section `ingress` has the same two settings.
import { z } from "zod";

import { dnsLabel, port } from "./values";

/** The most connections that a forwarded port takes at a time. */
export const maxConnections = z
  .int()
  .min(1)
  // nginx accepts no higher limit.
  .max(65_535)
  .default(8192)
  .describe(
    "The most connections to a port at a time, on each load balancer. With HAProxy further ones wait, and nginx closes them. The Kubernetes API has its own 8192.",
  );

/** How long a connection to a forwarded port may be idle. */
export const idleSeconds = z
  .int()
  .min(1)
  // HAProxy stores a timeout as milliseconds in 31 bits, which allows a little more than 2,000,000 seconds.
  .max(2_000_000)
  .optional()
  .describe("A connection that carries no data for this long is closed. Default: 3600.")
  .meta({ examples: [86_400] });

/** Further TCP ports of the load balancers. */
export const forwardedPorts = z
  .array(
    z.strictObject({
      name: dnsLabel
        .describe("The port's name in `kubeadm-ha status` and in alerts.")
        .meta({ examples: ["mqtt"] }),
      port: port.describe("The port on the load balancers.").meta({ examples: [1883] }),
      nodePort: port
        .describe("The port on the nodes: a Service's node port, or a pod's host port.")
        .meta({ examples: [31883] }),
      pool: dnsLabel
        .optional()
        .describe(
          "Only forward to the workers of this pool. Default: to all nodes that take ordinary pods.",
        )
        .meta({ examples: ["edge"] }),
      proxyProtocol: z
        .boolean()
        .default(false)
        .describe(
          "Begin each connection with the client's address, in version 1 of the PROXY protocol. The receiver must expect that.",
        )
        .meta({ examples: [true] }),
      check: z
        .strictObject({
          port: port.describe("The port on the nodes that is asked.").meta({ examples: [10254] }),
          path: z
            .string()
            .regex(/^\/[\w./-]{0,200}$/, "must be a path such as /healthz")
            .default("/healthz")
            .describe("The path that is asked."),
        })
        .optional()
        .describe(
          "With HAProxy: a node only gets connections while this HTTP request has a status below 400. Default: while `nodePort` accepts a connection.",
        )
        .meta({ examples: [{ port: 10254 }] }),
      maxConnections,
      idleSeconds,
    }),
  )
  .optional()
  .describe(
    "Further TCP ports that the load balancers forward to the nodes, for example to your own ingress controller: see kubeadm-ha/docs/configure/load-balancers.md#ports-for-applications.",
  )
  .meta({ examples: [[{ name: "mqtt", port: 1883, nodePort: 31883 }]] });
