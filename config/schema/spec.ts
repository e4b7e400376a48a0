import { z } from "zod";

import { addons, addonsMayDelete } from "./addons";
import { adopt } from "./adopt";
import { backup, restore } from "./backup";
import { ingress, localStorage } from "./builtInAddons";
import { etcd } from "./etcd";
import { firewall } from "./firewall";
import { controlPlane, type host, type node, worker } from "./hosts";
import { keys } from "./keys";
import { containerd, kubernetes } from "./kubernetes";
import { formerLoadBalancer, loadBalancer } from "./loadBalancer";
import { mirror } from "./mirror";
import { monitoring } from "./monitoring";
import { network } from "./network";
import { nodeNeeds } from "./nodeNeeds";
import { pool } from "./pools";
import { registries } from "./registries";
import { ssh } from "./ssh";
import { staticPods } from "./staticPods";
import { dottedName, hostOrAddress } from "./values";

/**
 * All settings of a stack file; "spec" is the source's word for them. The types, the validation and the reference documentation are all
 * derived from this schema. `describe` and `meta` give a setting's text and examples in that documentation.
 */
export const specSchema = z.strictObject({
  name: dottedName
    .optional()
    .describe(
      "Name of the cluster. Default: the name of the Pulumi stack. It cannot change in a running cluster.",
    )
    .meta({ examples: ["prod"] }),
  protect: z
    .boolean()
    .default(false)
    .describe(
      "Protect the cluster from accidental deletion. `pulumi destroy` then fails until you set this to `false` and run `pulumi up`.",
    )
    .meta({ examples: [true] }),
  profile: z
    .enum(["default", "hardened"])
    .default("default")
    .describe(
      "`hardened` meets the CIS Kubernetes Benchmark: see kubeadm-ha/docs/configure/hardening.md. Your own settings win over the profile's.",
    )
    .meta({ examples: ["hardened"] }),
  failover: z
    .enum(["default", "fast"])
    .optional()
    .describe(
      "`fast` takes a dead node's pods out of their Services within 20 seconds, replaces them within a minute, and gives each node a DNS server of its own: see kubeadm-ha/docs/configure/failover.md. Your own arguments win over its timers. Default: Kubernetes' timers, which take six minutes.",
    )
    .meta({ examples: ["fast"] }),
  kubernetes: kubernetes.describe("Kubernetes and the configuration of its components."),
  containerd: containerd.describe("The container runtime of the nodes."),
  endpoint: hostOrAddress
    .optional()
    .describe(
      "DNS name or address of the Kubernetes API. Default: the virtual IP, or the address of the only load balancer. To change it in a running cluster, see `formerLoadBalancer`.",
    )
    .meta({ examples: ["api.example.com"] }),
  ssh: ssh.describe("How Pulumi logs in to the hosts."),
  loadBalancer: loadBalancer.describe("The load balancer in front of the API servers."),
  formerLoadBalancer: formerLoadBalancer
    .optional()
    .describe(
      "Lets a running cluster move to another endpoint: the section `loadBalancer` as it was, with the former `endpoint`. That endpoint keeps working until you remove this section. See kubeadm-ha/docs/operate/endpoint.md.",
    )
    .meta({ examples: [{ kind: "existing", endpoint: "old.example.com" }] }),
  etcd: etcd.describe(
    "Where etcd runs: on the control plane nodes, on dedicated hosts, or outside of the stack.",
  ),
  backup: backup.describe(
    "Snapshots of etcd. The rest of a backup is Pulumi's state and this file.",
  ),
  restore: restore
    .optional()
    .describe(
      "Restore etcd from a backup with the next `pulumi up`: see kubeadm-ha/docs/repair/disaster-recovery.md. Remove this section when that run has succeeded. A restore that has ended never runs again: another one needs a new `reason`.",
    )
    .meta({ examples: [{ from: "latest", reason: "2027-03-01 all control planes lost" }] }),
  adopt: adopt
    .optional()
    .describe(
      "Take over a running cluster instead of creating one. `kubeadm-ha adopt` writes this section: see kubeadm-ha/docs/start/adopting.md. Remove it after a `pulumi up` that has succeeded.",
    )
    .meta({ examples: [{ clusterId: "5f0c3a9be1d27c46", hosts: { cp1: "9d41c07be2a85f13" } }] }),
  keys: keys
    .optional()
    .describe(
      "Revoke the stack's kubeconfig, extend the CAs, or rotate keys in a running cluster: see kubeadm-ha/docs/operate/replacing-keys.md.",
    )
    .meta({ examples: [{ credentials: 2 }] }),
  firewall: firewall
    .prefault({})
    .describe(
      "Close etcd, the kubelets, the pod network's tunnel and the cluster's other inner ports to all but its hosts and pods. SSH and your own rules stay as they are. See kubeadm-ha/docs/configure/firewall.md.",
    )
    .meta({ examples: [{ trustedNetworks: ["192.168.1.0/24"] }] }),
  monitoring: monitoring
    .optional()
    .describe(
      "Make all components readable for Prometheus: for the servers that you list and the cluster's pods, and for nobody else. See kubeadm-ha/docs/configure/monitoring.md. Without this section, metrics are only readable on the hosts themselves.",
    )
    .meta({ examples: [{ scrapers: ["192.168.1.40"] }] }),
  serviceUpdates: z
    .enum(["maintenance", "system"])
    .default("maintenance")
    .describe(
      "Who updates and restarts the cluster's services, such as containerd and HAProxy. With `maintenance`, unattended-upgrades and needrestart leave them to `kubeadm-ha maintenance`, which takes one host at a time. With `system`, these programs may do it on all hosts at once. See kubeadm-ha/docs/operate/maintenance.md.",
    )
    .meta({ examples: ["system"] }),
  controlPlanes: z
    .array(controlPlane)
    .min(1)
    .max(7)
    .describe(
      "The control plane nodes: 1, 3, 5 or 7 with stacked etcd, otherwise 1 to 7. `kubeadm init` runs on the first one.",
    )
    .meta({ examples: [[{ name: "cp1", address: "192.168.1.11" }]] }),
  workers: z
    .array(worker)
    // `prefault` is zod's default for the input: unlike with `default`, the value is still parsed, which fills in nested defaults.
    .prefault([])
    .describe(
      "The workers. If you delete an entry, the node is drained and removed from the cluster, and its host is cleaned. To remove the last workers, write `workers: []`.",
    )
    .meta({ examples: [[{ name: "w1", address: "192.168.1.21" }]] }),
  nodes: nodeNeeds
    .optional()
    .describe(
      "Packages, kernel modules and sysctls for all control plane nodes and workers: see kubeadm-ha/docs/operate/nodes.md#packages-kernel-modules-and-sysctls. A change restarts nothing.",
    )
    .meta({ examples: [{ packages: ["nfs-common"] }] }),
  pools: z
    .array(pool)
    .optional()
    .describe(
      "Settings that several workers share. A worker joins a pool with `pool` in its entry: see kubeadm-ha/docs/operate/nodes.md#pools-of-workers.",
    )
    .meta({ examples: [[{ name: "database", kubelet: { maxPods: 50 }, workersAtOnce: 1 }]] }),
  staticPods: staticPods
    .describe(
      "Static pods of your own on all control plane nodes, such as kube-vip or keepalived, with the files that they mount: see kubeadm-ha/docs/configure/load-balancers.md#static-pods-of-your-own. A change restarts that pod, one control plane node at a time.",
    )
    .meta({
      examples: [
        [
          {
            name: "agent",
            manifest:
              "apiVersion: v1\nkind: Pod\nmetadata: { name: agent, namespace: kube-system }\nspec: { containers: [{ name: agent, image: example.com/agent:1 }] }\n",
          },
        ],
      ],
    }),
  network: network.describe("The cluster's networks."),
  metricsServer: z
    .boolean()
    .default(false)
    .describe("Install metrics-server, which `kubectl top` and the HorizontalPodAutoscaler need.")
    .meta({ examples: [true] }),
  ingress: ingress
    .optional()
    .describe(
      "Install the ingress controller Traefik, behind the ports 80 and 443 of the load balancers: see kubeadm-ha/docs/start/first-application.md.",
    )
    .meta({ examples: [{ enabled: true }] }),
  localStorage: localStorage
    .optional()
    .describe(
      "Install local-path-provisioner as the default StorageClass. Such a volume is a directory on one node, and is lost with that node.",
    )
    .meta({ examples: [{ enabled: true }] }),
  addons: addons
    .describe(
      "Your own manifests and Helm charts, which are applied in this order when the cluster works. Objects that leave them are deleted: see kubeadm-ha/docs/configure/addons.md.",
    )
    .meta({ examples: [[{ name: "metallb", file: "addons/metallb.yaml" }]] }),
  addonsMayDelete: addonsMayDelete
    .describe(
      "Namespaces, CustomResourceDefinitions, custom resources and volumes that are deleted, with all their data, when no add-on has them any more. That also holds for one with `helm.sh/resource-policy: keep`. Others of these kinds stay, and a warning names them.",
    )
    .meta({
      examples: [
        ["Namespace/shop", "PersistentVolumeClaim/shop/data", "Cluster.postgresql.cnpg.io/shop/db"],
      ],
    }),
  mirror: mirror
    .prefault({})
    .describe("Where packages, images and release archives come from, if not from upstream."),
  registries: registries
    .describe(
      "Mirrors, CAs and logins of image registries, for the cluster's own images and for all pods: see kubeadm-ha/docs/configure/containerd.md#registries. A change restarts nothing.",
    )
    .meta({ examples: [[{ host: "docker.io", mirrors: ["https://harbor.example.com/hub"] }]] }),
  loginUserKubeconfig: z
    .boolean()
    .default(true)
    .describe(
      "Write a kubeconfig with administrator rights to `~/.kube/config` of the login user on every control plane node. An existing file that contains other clusters is not changed.",
    ),
});

/** The settings as the user writes them, before validation and without defaults. */
export type SpecInput = z.input<typeof specSchema>;
/** The validated settings with all defaults applied. */
export type Spec = z.output<typeof specSchema>;
/** Settings with the cluster's name. If the stack file has none, the cluster takes the name of the Pulumi stack. */
export type NamedSpec = Spec & { readonly name: string };
/** What the entries of all hosts have in common. */
export type HostSpec = z.output<typeof host>;
/** A host's name and address, which is all that other hosts need to know of it. */
export type HostAddress = Pick<HostSpec, "name" | "address">;
/** The entry of a control plane node or a worker. */
export type NodeSpec = z.output<typeof node>;
/** The entry of a worker. After validation, it includes the settings of the worker's pool. */
export type WorkerSpec = z.output<typeof worker>;
/** A pool of workers. */
export type PoolSpec = z.output<typeof pool>;
/** The entry of a control plane node. */
export type ControlPlaneSpec = z.output<typeof controlPlane>;
/** The settings of the pod network. */
export type CniSpec = Spec["network"]["cni"];
/** Where packages and images come from, if not from upstream. */
export type MirrorSpec = Spec["mirror"];
/** The settings of a load balancer that kubeadm-ha installs: `haproxy` or `nginx`. Only these kinds have the key `hosts`. */
export type ManagedLoadBalancerSpec = Extract<Spec["loadBalancer"], { readonly hosts: unknown }>;
/** The settings of an etcd that kubeadm-ha installs on dedicated hosts. */
export type ExternalEtcdSpec = Extract<Spec["etcd"], { readonly topology: "external" }>;
/** The settings of an etcd that the user runs, outside of the stack. */
export type ExistingEtcdSpec = Extract<Spec["etcd"], { readonly topology: "existing" }>;
/** Whether etcd runs on the control plane nodes, on dedicated hosts, or outside of the stack. */
export type EtcdTopology = Spec["etcd"]["topology"];

/** A node's "own settings": those in its entry, or in its pool, that override the settings which all nodes share. */
export type OwnSettings = Pick<
  ControlPlaneSpec,
  "kubelet" | "kubeletArguments" | "containerdSettings" | "cluster" | "patches"
> &
  Pick<PoolSpec, "kubeletVersion">;

/** The settings of the ingress controller. */
export type IngressSpec = NonNullable<Spec["ingress"]>;
