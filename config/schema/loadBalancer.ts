// The schema of the stack file's sections `loadBalancer` and `formerLoadBalancer`.
import { z } from "zod";

import { forwardedPorts } from "./forwardedPorts";
import { host } from "./hosts";
import { hostOrAddress, ipv4, machineAddress, port } from "./values";

const vrrp = z
  .strictObject({
    routerId: z
      .int()
      .min(1)
      .max(255)
      .default(51)
      .describe(
        "The VRRP virtual router ID. It must be unique among the virtual IPs in the same network.",
      ),
    advertIntervalMs: z
      .int()
      .min(10)
      .max(40_000)
      .multipleOf(10)
      .default(250)
      .describe(
        "Time between VRRP advertisements, in milliseconds. After three missed advertisements another load balancer takes over the virtual IP.",
      ),
  })
  .prefault({});

/** The key `kind`, whose value selects the form of the section. */
function kind<K extends string>(name: K): z.ZodLiteral<K> {
  return z
    .literal(name)
    .describe(
      "`haproxy` or `nginx`: installed on your hosts. `existing`: a load balancer that you already have; nothing is installed. `none`: clients use the API server of the only control plane node.",
    );
}

/** The keys that HAProxy and nginx have in common. */
const installedLoadBalancer = {
  hosts: z
    .array(host)
    .default([])
    .describe("Dedicated load balancer hosts. Leave it out with `onControlPlanes`.")
    .meta({ examples: [[{ name: "lb1", address: "192.168.1.7" }]] }),
  onControlPlanes: z
    .boolean()
    .default(false)
    .describe(
      "Run the load balancer on every control plane node. `port` must then differ from 6443, which the API servers use. To change it in a running cluster, see `formerLoadBalancer`.",
    )
    .meta({ examples: [true] }),
  port: port
    .default(6443)
    .describe(
      "Port of the Kubernetes API on the load balancers. To change it in a running cluster, see `formerLoadBalancer`.",
    ),
  virtualIp: machineAddress
    .optional()
    .describe(
      "A free IPv4 address that keepalived assigns to one of the load balancers. It also works with a single load balancer, so that you can add others later.",
    )
    .meta({ examples: ["192.168.1.9"] }),
  vrrp: vrrp.describe("Settings of VRRP, the protocol that moves the virtual IP."),
  ports: forwardedPorts,
};

const haproxy = z.strictObject({
  kind: kind("haproxy"),
  ...installedLoadBalancer,
  check: z
    .strictObject({
      intervalMs: z
        .int()
        .min(100)
        .max(60_000)
        .default(1000)
        .describe("Time between health checks, in milliseconds."),
      fall: z
        .int()
        .min(1)
        .max(10)
        .default(3)
        .describe("Number of failed checks after which a server is considered down."),
      rise: z
        .int()
        .min(1)
        .max(10)
        .default(2)
        .describe("Number of successful checks after which a server is considered up again."),
    })
    .prefault({})
    .describe("Health checks of the API servers (`/readyz` over TLS)."),
  metrics: z
    .strictObject({
      address: ipv4
        .default("127.0.0.1")
        .describe("Address to listen on; `0.0.0.0` for all. Access needs no password.")
        .meta({ examples: ["0.0.0.0"] }),
      port: port
        .default(8405)
        .describe("Port to listen on. It must differ from `loadBalancer.port`."),
    })
    .prefault({})
    .describe("Where HAProxy serves `/metrics` for Prometheus, over plain HTTP."),
});

const nginx = z.strictObject({ kind: kind("nginx"), ...installedLoadBalancer });

const existingLoadBalancer = z.strictObject({
  kind: kind("existing"),
  endpoint: hostOrAddress
    .describe(
      "DNS name or address of your load balancer. To change it in a running cluster, see `formerLoadBalancer`.",
    )
    .meta({ examples: ["api.example.com"] }),
  port: port
    .default(6443)
    .describe(
      "Port of the Kubernetes API on your load balancer. To change it in a running cluster, see `formerLoadBalancer`.",
    ),
});

const noLoadBalancer = z.strictObject({ kind: kind("none") });

/** The load balancer in front of the API servers, selected by `kind`. */
export const loadBalancer = z.discriminatedUnion(
  "kind",
  [haproxy, nginx, existingLoadBalancer, noLoadBalancer],
  {
    error: ({ code }) =>
      code === "invalid_union"
        ? "must be haproxy, nginx, existing or none; for kube-vip, use existing together with staticPods, as kubeadm-ha/docs/configure/load-balancers.md#static-pods-of-your-own describes"
        : undefined,
  },
);

/** The keys `kind`, `endpoint` and `port` of `formerLoadBalancer`. Their descriptions speak of the past, unlike those of `loadBalancer`. */
function formerKeys<K extends string>(name: K) {
  return {
    kind: z
      .literal(name)
      .describe(
        "As `loadBalancer.kind` was. Use `existing` also if nothing of the stack has to serve the former endpoint.",
      ),
    endpoint: hostOrAddress
      .describe("The DNS name or address that the cluster's endpoint had.")
      .meta({ examples: ["192.168.1.7"] }),
    port: port.default(6443).describe("The port that the cluster's endpoint had."),
  };
}

/** The keys of `formerLoadBalancer` that say where a former HAProxy or nginx is installed. */
const formerInstallationKeys = {
  hosts: z
    .array(host)
    .default([])
    .describe(
      "The former load balancer hosts, which are erased when you remove the section. Leave it out if they stay in `loadBalancer.hosts`.",
    )
    .meta({ examples: [[{ name: "lb0", address: "192.168.1.6" }]] }),
  onControlPlanes: z
    .boolean()
    .default(false)
    .describe("Whether the former load balancer ran on the control plane nodes.")
    .meta({ examples: [true] }),
  virtualIp: machineAddress
    .optional()
    .describe("The former virtual IP, which keepalived keeps until you remove the section.")
    .meta({ examples: ["192.168.1.8"] }),
};

/** The load balancer that a running cluster is leaving. The section has the keys that `loadBalancer` had, and the former endpoint. */
export const formerLoadBalancer = z.discriminatedUnion(
  "kind",
  [
    haproxy.extend({ ...formerKeys("haproxy"), ...formerInstallationKeys }),
    nginx.extend({ ...formerKeys("nginx"), ...formerInstallationKeys }),
    z.strictObject(formerKeys("existing")),
  ],
  {
    error: ({ code }) =>
      code === "invalid_union" ? "must be haproxy, nginx or existing" : undefined,
  },
);
