// The schema of the stack file's sections `ingress` and `localStorage`, the two add-ons that kubeadm-ha ships.
import { z } from "zod";

import { traefikImage } from "../constants/builtInAddons";
import { idleSeconds, maxConnections } from "./forwardedPorts";
import { cidr, dnsLabel, dnsName, imageReference, ipv4 } from "./values";

/** The switch that both sections have. */
const enabled = z
  .boolean()
  .default(true)
  .describe("`false` means the same as leaving the section out.");

/** The CPU and memory in Traefik's `requests` or `limits`. */
const amounts = z.strictObject({
  cpu: z
    .string()
    .regex(/^(\d{1,6}m|\d{1,3}(\.\d{1,3})?)$/, 'must be a text such as 500m or "2"')
    .optional()
    .describe("Cores, or thousandths of a core.")
    .meta({ examples: ["500m"] }),
  memory: z
    .string()
    .regex(/^[1-9]\d{0,5}(Mi|Gi)$/, "must be an amount such as 512Mi or 4Gi")
    .optional()
    .describe("Memory in `Mi` or `Gi`.")
    .meta({ examples: ["4Gi"] }),
});

/** The ingress controller, Traefik. `maxConnections` and `idleSeconds` are the same settings as those of a forwarded port. */
export const ingress = z.strictObject({
  enabled,
  defaultCertificate: dnsName
    .optional()
    .describe(
      "The name of a TLS Secret in `kube-system`, for the hosts that have no certificate of their own. Default: a self-signed certificate.",
    )
    .meta({ examples: ["wildcard"] }),
  defaultClass: z
    .boolean()
    .optional()
    .describe(
      "Make `traefik` the default IngressClass, and serve the Ingresses without a class. Set it to `false` beside another default class. Default: true.",
    )
    .meta({ examples: [false] }),
  extraArgs: z
    .record(
      z
        .string()
        .regex(/^[A-Za-z][\w.[\]-]*$/, "must be the name of an argument, without its dashes"),
      z.union([z.string().regex(/^[ -~]*$/, "must be one line of text"), z.number(), z.boolean()], {
        error: "must be one line of text, a number, true or false",
      }),
    )
    .optional()
    .describe(
      "Further arguments of Traefik, by their names without dashes. They replace those of kubeadm-ha, but none that it relies on: see kubeadm-ha/docs/configure/ingress.md#your-own-settings-for-traefik.",
    )
    .meta({ examples: [{ "accesslog.format": "json" }] }),
  gatewayApi: z
    .boolean()
    .optional()
    .describe(
      "Also serve the Gateway API, whose CRDs you must add. Default: true if an add-on has these CRDs.",
    )
    .meta({ examples: [true] }),
  image: imageReference
    .optional()
    .describe(
      `Traefik's image, for example of a newer patch release. Default: \`${traefikImage}\`.`,
    )
    .meta({ examples: ["registry.example.com/traefik:v3.7.23"] }),
  nginxClass: z
    .enum(["beside", "instead"])
    .optional()
    .describe(
      "Traefik also serves the Ingresses of the class `nginx`, with ingress-nginx's annotations. `beside` leaves the IngressClass and the Ingresses' status to ingress-nginx, and `instead` takes both over: see kubeadm-ha/docs/start/ingress-nginx.md.",
    )
    .meta({ examples: ["instead"] }),
  onOneControlPlane: z
    .boolean()
    .optional()
    .describe(
      "Lets a run move Traefik from the workers to a cluster's only control plane node. The ingress is then down whenever that node is. Default: false.",
    )
    .meta({ examples: [true] }),
  pool: dnsLabel
    .optional()
    .describe(
      "Only the workers of this pool get the connections. Traefik runs on the nodes with the pool's labels, and tolerates its taints. Root on these nodes can read all Secrets. Default: the control plane nodes.",
    )
    .meta({ examples: ["edge"] }),
  resources: z
    .strictObject({
      requests: amounts
        .optional()
        .describe("What the scheduler sets aside. Default: 100m and 100Mi."),
      limits: amounts
        .optional()
        .describe("What a pod may use. Default: any CPU, and 1Gi, or 2Gi with `pool`."),
    })
    .optional()
    .describe("The resources of each pod of Traefik.")
    .meta({ examples: [{ limits: { memory: "4Gi" } }] }),
  trustedNamespaces: z
    .array(dnsLabel)
    .optional()
    .describe(
      "The namespaces whose Ingresses may use Traefik's annotations `router.priority`, `router.pathmatcher` and `router.rulesyntax`. With these, they can take the requests of any other namespace.",
    )
    .meta({ examples: [["shop"]] }),
  trustedProxies: z
    .array(
      z.union([ipv4, cidr], {
        error: "must be an IPv4 address, or a network such as 203.0.113.0/24",
      }),
    )
    .optional()
    .describe(
      "The addresses or networks of a CDN or of proxies in front of the load balancers. Their `X-Forwarded-*` headers count, and `maxConnectionsPerClient` does not apply to them.",
    )
    .meta({ examples: [["203.0.113.0/24"]] }),
  maxConnections,
  maxConnectionsPerClient: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe(
      "The most connections to a port from one address. Further ones are closed. Default: a quarter of `maxConnections`.",
    )
    .meta({ examples: [500] }),
  idleSeconds,
});

/** Matches the directories of the system and of Kubernetes, and all below them. A reboot or a teardown could delete volumes there. */
const unsafeDirectories =
  /^\/(bin|boot|dev|etc|lib(32|64|x32)?|proc|run|sbin|sys|tmp|usr|opt\/(cni|containerd)|var\/(cache|lock|log|run|spool|tmp|lib\/(apt|calico|cilium|cni|containerd|dpkg|etcd|kubeadm-ha|kubelet|systemd)))(\/|$)/;

/**
 * `localStorage.directory` may be below these directories, but must not be one of them. The storage provisioner's helper pods mount the
 * whole directory, and take away other accounts' access to it.
 */
const sharedDirectories = ["/home", "/opt", "/root", "/var", "/var/lib"];

/** Volumes on the nodes' own disks. */
export const localStorage = z.strictObject({
  enabled,
  directory: z
    .string()
    .regex(
      /^(\/\w[\w.-]*){1,20}$/,
      "must be an absolute path such as /srv/volumes, without a slash at its end",
    )
    .refine(
      (directory) => !unsafeDirectories.test(directory),
      "belongs to the system or to Kubernetes, so a reboot or a teardown could delete your volumes; choose a directory such as /srv/volumes",
    )
    .refine(
      (directory) => !sharedDirectories.includes(directory),
      "has the files of the system or its users, too; choose a directory only for volumes, such as /srv/volumes",
    )
    .default("/var/lib/local-storage")
    .describe(
      "Where each node keeps its volumes. A change only applies to new volumes. No teardown deletes this directory.",
    )
    .meta({ examples: ["/srv/volumes"] }),
});
