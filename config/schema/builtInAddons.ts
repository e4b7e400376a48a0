import { z } from "zod";

import { traefikImage } from "../facts/builtInAddons";
import { maxConnections } from "./forwardedPorts";
import { dnsLabel, dnsName, imageReference } from "./values";

const enabled = z
  .boolean()
  .default(true)
  .describe("`false` means the same as leaving the section out.");

/** The ingress controller. */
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
    .meta({ examples: ["registry.example.com/traefik:v3.7.20"] }),
  pool: dnsLabel
    .optional()
    .describe(
      "Only the workers of this pool get the connections. Traefik runs on the nodes with the pool's labels, and tolerates its taints. Default: all nodes that take ordinary pods.",
    )
    .meta({ examples: ["edge"] }),
  trustedNamespaces: z
    .array(dnsLabel)
    .optional()
    .describe(
      "The namespaces whose Ingresses may use Traefik's annotations `router.priority`, `router.pathmatcher` and `router.rulesyntax`. With these, they can take the requests of any other namespace.",
    )
    .meta({ examples: [["shop"]] }),
  maxConnections,
});

/** What the system or a teardown empties, or what must not hold anybody's volumes. */
const unsafeDirectories =
  /^\/(bin|boot|dev|etc|lib(32|64|x32)?|proc|run|sbin|sys|tmp|usr|opt\/(cni|containerd)|var\/(cache|lock|log|run|spool|tmp|lib\/(apt|calico|cilium|cni|containerd|dpkg|etcd|kubeadm-ha|kubelet|systemd)))(\/|$)/;

/** Volumes may be below these, but not directly in them: the provisioner's helper pods get the whole directory, and close it to other accounts. */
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
