// The schema of a host's entry in the stack file: a load balancer or etcd host, a worker, or a control plane node.
import { z } from "zod";

import { ipv6Address } from "./ipv6";
import { controlPlaneSettings, nodeSettings } from "./ownSettings";
import {
  dnsLabel,
  dottedName,
  hostOrAddress,
  labelKey,
  labelValue,
  linuxUser,
  machineAddress,
  port,
  sshHostKey,
} from "./values";

/** How to log in to one host, where that differs from the stack's `ssh`. */
const hostSsh = z.strictObject({
  host: hostOrAddress
    .optional()
    .describe("Address or DNS name to connect to. Default: the host's `address`.")
    .meta({ examples: ["10.1.0.11"] }),
  port: port
    .optional()
    .describe("Port to connect to. Default: `port` in the stack's section `ssh`.")
    .meta({ examples: [2222] }),
  user: linuxUser
    .optional()
    .describe("Login user. Default: `user` in the stack's section `ssh`.")
    .meta({ examples: ["root"] }),
  hostKey: sshHostKey
    .optional()
    .describe("The host's public ed25519 key. Default: the key in `ssh.knownHosts`.")
    .meta({ examples: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI…"] }),
});

/** The keys that the entry of every host has. */
const hostShape = {
  name: dottedName
    .describe("The host's name. For a control plane node or a worker, also the name of its Node.")
    .meta({ examples: ["cp1"] }),
  address: machineAddress
    .describe(
      "The IPv4 address that the other hosts use. For a control plane node or a worker, also the Node's internal IP.",
    )
    .meta({ examples: ["192.168.1.11"] }),
  zone: labelValue
    .optional()
    .describe(
      "Where the host is, such as a data center or a rack. `pulumi preview` warns if the failure of one zone would stop the Kubernetes API. For a control plane node or a worker, also the value of the Node's label `topology.kubernetes.io/zone`.",
    )
    .meta({ examples: ["a"] }),
  ssh: hostSsh
    .optional()
    .describe("How to log in to this host, where that differs from the stack's `ssh`."),
  machineId: z
    .string()
    .regex(/^[!-~]{1,512}$/, "must be at most 512 characters of ASCII, without spaces")
    .optional()
    .describe(
      "Whatever names the machine at its provider, such as a server's id. When it changes, all steps run again, so a new machine is noticed even if it has the old address and host key.",
    )
    .meta({ examples: ["i-0123456789abcdef0"] }),
  generation: z
    .int()
    .min(1)
    .default(1)
    .describe(
      "Increase this number if the machine was reinstalled and still has the same SSH host key or machine-id. All steps then run again.",
    )
    .meta({ examples: [2] }),
  gone: z
    .boolean()
    .default(false)
    .describe(
      "Set this if the machine is permanently lost. The next `pulumi up` removes it from the cluster without contacting it. Then delete the entry.",
    ),
  maintenance: z
    .boolean()
    .default(false)
    .describe(
      "Set this while the machine is down or must not be changed. It stays a member of the cluster, but `pulumi up` does not contact it. The first `pulumi up` after you remove this setting applies all changes that it missed.",
    ),
};

/** A host that is not a Kubernetes node. */
export const host = z.strictObject(hostShape);

const taint = z.strictObject(
  {
    key: labelKey.describe("The taint's key.").meta({ examples: ["dedicated"] }),
    value: labelValue
      .default("")
      .describe("The taint's value.")
      .meta({ examples: ["database"] }),
    effect: z
      .enum(["NoSchedule", "PreferNoSchedule", "NoExecute"])
      .describe("What happens to pods that do not tolerate the taint."),
  },
  {
    // A taint in kubectl's notation has been turned into an object before the schema sees it (config/checks/shortForms.ts).
    error: ({ code }) =>
      code === "invalid_type"
        ? "must be a taint such as dedicated=database:NoSchedule, or { key: dedicated, value: database, effect: NoSchedule }"
        : undefined,
  },
);

/** What the entries of control plane nodes and workers have in common. */
export const node = z.strictObject({
  ...hostShape,
  ipv6Address: ipv6Address
    .optional()
    .describe(
      "The IPv6 address that the other nodes use, and the Node's second internal IP. It is required with `network.ipv6`, and refused without it.",
    )
    .meta({ examples: ["2001:db8:1::11"] }),
  labels: z
    .record(labelKey, labelValue)
    .default({})
    .describe("Labels of the Node.")
    .meta({ examples: [{ "example.com/disk": "ssd" }] }),
  taints: z
    .array(taint)
    .check(({ value: taints, issues }) => {
      const identities = taints.map(({ key, effect }) => `${key}:${effect}`);
      for (const [i, identity] of identities.entries()) {
        const first = identities.indexOf(identity);
        if (first === i) continue;
        // kubectl would refuse the duplicate too, but only late in the run, after all nodes have joined.
        const message = `${identity} is already in taints[${first}]; a Node can have only one taint with the same key and effect`;
        issues.push({ code: "custom", path: [i], message, input: taints });
      }
    })
    .default([])
    .describe(
      "Taints of the Node, in addition to kubeadm's. A stack file may also write them as kubectl does: `dedicated=database:NoSchedule`.",
    )
    .meta({ examples: [[{ key: "dedicated", value: "database", effect: "NoSchedule" }]] }),
  ...nodeSettings,
});

/** A worker. */
export const worker = z.strictObject({
  ...node.shape,
  pool: dnsLabel
    .optional()
    .describe(
      "Only for workers: the name of an entry of `pools`. The worker gets that pool's settings, and its own settings win.",
    )
    .meta({ examples: ["database"] }),
});

/** A control plane node. */
export const controlPlane = z.strictObject({
  ...node.shape,
  schedulable: z
    .boolean()
    .default(false)
    .describe(
      "Only for control plane nodes: run your pods on this one too. This removes the taint `node-role.kubernetes.io/control-plane` and the label that excludes the Node from external load balancers, unless `labels` has it.",
    )
    .meta({ examples: [true] }),
  ...controlPlaneSettings,
});
