// The schema of the stack file's section `network`: the subnets and the pod network (CNI).
import { z } from "zod";

import { ciliumVersion } from "../constants/cilium";
import { chart } from "./chart";
import { ipv6Cidr } from "./ipv6";
import { cidr, dnsLabel, dnsName, imageReference, localPath } from "./values";

/** Returns the schema of the key `plugin` for one form of `network.cni`. All forms share one description, which lists every value. */
function plugin<P extends string>(name: P): z.ZodLiteral<P> {
  return z
    .literal(name)
    .describe(
      "`cilium`, which enforces NetworkPolicy; `flannel`, which does not; `manifest`: your own manifest; `chart`: a Helm chart; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed network stays, and cannot be replaced by another one.",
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
        "The largest packet that the network between the nodes carries, in bytes, if that is less than their interfaces say. Pods get 50 less, or 70 less with dual stack. Only for `vxlan`. After a change, reboot the nodes: `kubeadm-ha maintenance --reboot always`.",
      )
      .meta({ examples: [1400] }),
    image: imageReference
      .default("ghcr.io/flannel-io/flannel:v0.28.11")
      .describe(
        "flannel's image. It must contain the programs `cp` and `test`, and for dual stack `sh`.",
      ),
    cniPluginImage: imageReference
      .default("ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3")
      .describe("The image that installs flannel's CNI plugin."),
  })
  .refine(({ backend, mtu }) => mtu === undefined || backend === "vxlan", {
    path: ["mtu"],
    error:
      "has no effect with the backend host-gw; remove it, and set the MTU of the hosts' interfaces",
  });

const ciliumMinor = ciliumVersion.replace(/\.\d+$/, "");

/** Returns the schema of a Cilium image. Our manifest only fits images of one minor version. A tag that is not a version passes. */
function ciliumImage(name: string): z.ZodDefault<z.ZodString> {
  return imageReference
    .refine(
      // The pattern takes `1.20` from an image that ends in `:v1.20.5`.
      (image) => (/:v?(\d+\.\d+)\.\d[^/]*$/.exec(image)?.[1] ?? ciliumMinor) === ciliumMinor,
      {
        error: `must be an image of Cilium ${ciliumMinor}, whose manifest this kubeadm-ha installs; change its tag, or remove this setting`,
      },
    )
    .default(`quay.io/cilium/${name}:v${ciliumVersion}`);
}

const cilium = z.strictObject({
  plugin: plugin("cilium"),
  routing: z
    .enum(["tunnel", "native"])
    .default("tunnel")
    .describe(
      "`tunnel` uses VXLAN. `native` is faster, but all nodes must be in the same layer 2 network. It cannot change in a running cluster.",
    ),
  mtu: z
    .int()
    .min(1280)
    .max(65_520)
    .optional()
    .describe(
      "The largest packet that the network between the nodes carries, in bytes, if that is less than their interfaces say. Pods get 50 less with `tunnel`, and 95 less than that with `wireguard`.",
    )
    .meta({ examples: [1400] }),
  encryption: z
    .enum(["none", "wireguard"])
    .default("none")
    .describe("`wireguard` encrypts what pods on different nodes send each other."),
  replaceKubeProxy: z
    .boolean()
    .default(false)
    .describe(
      "Cilium implements Services, and kube-proxy is not installed. It needs Kubernetes 1.31, and cannot change in a running cluster.",
    ),
  exclusive: z
    .boolean()
    .optional()
    .describe(
      "Cilium renames the files of all other CNI plugins in `/etc/cni/net.d`, so that no pod uses them. Set it to `false` to run Multus beside Cilium. Default: true.",
    )
    .meta({ examples: [false] }),
  image: ciliumImage("cilium").describe("The image of Cilium's agent."),
  operatorImage: ciliumImage("operator-generic").describe("The image of Cilium's operator."),
});

const cni = z
  .discriminatedUnion(
    "plugin",
    [
      flannel,
      cilium,
      z.strictObject({
        plugin: plugin("manifest"),
        file: localPath
          .describe("File with the manifest of your pod network.")
          .meta({ examples: ["cni.yaml"] }),
      }),
      z.strictObject({
        plugin: plugin("chart"),
        namespace: dnsLabel
          .default("kube-system")
          .describe(
            "The chart's namespace. It is created if it is missing, and the hardened profile exempts it from Pod Security.",
          ),
        chart: chart
          .refine(({ uninstallHooks }) => uninstallHooks !== true, {
            path: ["uninstallHooks"],
            message: "is only for add-ons, because a pod network is never removed; delete it",
          })
          .describe(
            "The Helm chart of your pod network: see kubeadm-ha/docs/configure/pod-networks.md.",
          )
          .meta({ examples: [{ file: "charts/flannel.tgz" }] }),
      }),
      z.strictObject({ plugin: plugin("none") }),
    ],
    {
      error: ({ code }) =>
        code === "invalid_union"
          ? "must be flannel, cilium, manifest (with a file), chart or none; for Calico or another CNI plugin, use chart, as kubeadm-ha/docs/configure/pod-networks.md#a-chart-as-the-pod-network describes"
          : undefined,
    },
  )
  .prefault({ plugin: "cilium" });

const ipv6 = z.strictObject({
  podSubnet: ipv6Cidr
    .describe("IPv6 network of the pods, /48 to /64. Each node gets a /64 of it.")
    .meta({ examples: ["fd12:3456:789a::/56"] }),
  serviceSubnet: ipv6Cidr
    .describe("IPv6 network of the Services, /108 to /124. It must not overlap with `podSubnet`.")
    .meta({ examples: ["fd12:3456:789a:ffff::/112"] }),
});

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
    ipv6: ipv6
      .optional()
      .describe(
        "Dual stack: nodes, pods and Services get IPv6 beside IPv4. Every control plane node and worker then needs an `ipv6Address`. A running cluster cannot get, change or lose this section. See kubeadm-ha/docs/configure/pod-networks.md#dual-stack.",
      )
      .meta({
        examples: [
          { podSubnet: "fd12:3456:789a::/56", serviceSubnet: "fd12:3456:789a:ffff::/112" },
        ],
      }),
    // This setting is not in the section `adopt`, because the user removes that section after the takeover. It cannot be read from
    // Pulumi's state either, because `kubeadm-ha validate` works without the state.
    allowConflicts: z
      .boolean()
      .optional()
      .describe(
        "For a cluster that was adopted, and cannot change its networks: only warn if they overlap, contain the address of a host or of the API's endpoint, or have no /24 for each node. `kubeadm-ha adopt` sets this if the cluster needs it. Default: false.",
      )
      .meta({ examples: [true] }),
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
