import { z } from "zod";

import { cidr, dnsName, localPath } from "./values";

const imageReference = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9._:/-]*:[A-Za-z0-9._-]+(@sha256:[0-9a-f]{64})?$/,
    "must be an image with a tag, such as ghcr.io/flannel-io/flannel:v0.28.10",
  );

/** The key that selects the kind. */
function plugin<P extends string>(name: P): z.ZodLiteral<P> {
  return z
    .literal(name)
    .describe(
      "`flannel`, which does not enforce NetworkPolicy; `manifest`: your own manifest; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed network stays.",
    );
}

const flannel = z
  .strictObject({
    plugin: plugin("flannel"),
    backend: z
      .enum(["vxlan", "host-gw"])
      .default("vxlan")
      .describe("`host-gw` is faster, but all nodes must be in the same layer 2 network."),
    mtu: z
      .int()
      .min(626)
      .max(65_535)
      .optional()
      .describe(
        "The largest packet that the network between the nodes carries, in bytes, if that is less than their interfaces say. Pods get 50 less. Only for `vxlan`. After a change, reboot the nodes: `kubeadm-ha maintenance --reboot always`.",
      )
      .meta({ examples: [1400] }),
    image: imageReference
      .default("ghcr.io/flannel-io/flannel:v0.28.10")
      .describe("flannel's image. It must contain the programs `cp` and `test`."),
    cniPluginImage: imageReference
      .default("ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3")
      .describe("The image that installs flannel's CNI plugin."),
  })
  .refine(({ backend, mtu }) => mtu === undefined || backend === "vxlan", {
    path: ["mtu"],
    error:
      "has no effect with the backend host-gw; remove it, and set the MTU of the hosts' interfaces",
  });

const cni = z
  .discriminatedUnion(
    "plugin",
    [
      flannel,
      z.strictObject({
        plugin: plugin("manifest"),
        file: localPath
          .describe("File with the manifest of your pod network.")
          .meta({ examples: ["cni.yaml"] }),
      }),
      z.strictObject({ plugin: plugin("none") }),
    ],
    {
      error: ({ code }) =>
        code === "invalid_union" ? "must be flannel, manifest (with a file) or none" : undefined,
    },
  )
  .prefault({ plugin: "flannel" });

/** The cluster's networks. */
export const network = z
  .strictObject({
    podSubnet: cidr
      .default("10.244.0.0/16")
      .describe(
        "Network of the pods, /8 to /24. Each node gets a /24 of it. It must not contain the address of a host or of the API's endpoint. It cannot change in a running cluster.",
      ),
    serviceSubnet: cidr
      .default("10.96.0.0/12")
      .describe(
        "Network of the Services, /12 to /28. It must not overlap with `podSubnet`, nor contain the address of a host or of the API's endpoint. It cannot change in a running cluster.",
      ),
    dnsDomain: dnsName
      .default("cluster.local")
      .describe("DNS domain of the Services. It cannot change in a running cluster."),
    cni: cni.describe("The pod network."),
    hostsEntries: z
      .boolean()
      .default(false)
      .describe(
        "Write the names of the API's endpoint and of all nodes to `/etc/hosts` on every host. With an existing load balancer, the endpoint's name must be in DNS.",
      ),
  })
  .prefault({});
