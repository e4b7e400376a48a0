// Answers questions about a cluster's layout from its validated settings: where the API endpoint is, and which hosts run the load
// balancers, etcd and Kubernetes. The components and the CLI both ask here.
import type {
  ExistingEtcdSpec,
  ExternalEtcdSpec,
  HostSpec,
  ManagedLoadBalancerSpec,
  NodeSpec,
  Spec,
} from "../schema/spec";
import { defaultEtcdVersion } from "./etcdReleases";
import { managedFormerBalancerOf, sharedFormerBalancerOf } from "./formerLoadBalancer";
import { apiServerPort, etcdPorts } from "./ports";

/** What a host is in the cluster. */
export type Role = "load-balancer" | "etcd" | "control-plane" | "worker";

/** Where clients reach the Kubernetes API. */
export interface Endpoint {
  /** DNS name or address. */
  readonly host: string;
  readonly port: number;
}

/**
 * The cluster's control plane endpoint. With an existing load balancer, it is `loadBalancer.endpoint`. Otherwise it is the first of these
 * that exists: the setting `endpoint`, the virtual IP, the address of the only load balancer, the address of the only control plane node.
 */
export function endpointOf(
  spec: Pick<Spec, "endpoint" | "loadBalancer" | "controlPlanes">,
): Endpoint {
  const { loadBalancer } = spec;
  if (loadBalancer.kind === "existing")
    return { host: loadBalancer.endpoint, port: loadBalancer.port };
  const balancer = managedLoadBalancerOf(spec);
  const { port = apiServerPort, virtualIp } = balancer ?? {};
  const [onlyServer] = balancer === undefined ? spec.controlPlanes : loadBalancerHostsOf(spec);
  const host = spec.endpoint ?? virtualIp ?? onlyServer?.address;
  if (host === undefined) throw new Error("validation accepts no stack file without an endpoint");
  return { host, port };
}

/** The endpoint as kubeadm and kubeconfigs have it: `host:port`. */
export function endpointText(spec: Spec): string {
  const { host, port } = endpointOf(spec);
  return `${host}:${port}`;
}

/** The load balancer that kubeadm-ha installs; `undefined` for the kinds `existing` and `none`. */
export function managedLoadBalancerOf({
  loadBalancer,
}: Pick<Spec, "loadBalancer">): ManagedLoadBalancerSpec | undefined {
  return "hosts" in loadBalancer ? loadBalancer : undefined;
}

/** Whether the load balancer runs on the control plane nodes. */
export function loadBalancerOnControlPlanes(spec: Pick<Spec, "loadBalancer">): boolean {
  return managedLoadBalancerOf(spec)?.onControlPlanes === true;
}

/**
 * The load balancer that kubeadm-ha runs on hosts of a role; `undefined` if there is none. While the cluster moves to another endpoint,
 * the stack file also has the load balancer that it is leaving (`formerLoadBalancer`), which may run on another role.
 */
export function loadBalancerOfRole(
  role: Role,
  spec: Pick<Spec, "loadBalancer" | "formerLoadBalancer">,
): ManagedLoadBalancerSpec | undefined {
  const runsOnRole = (
    balancer: ManagedLoadBalancerSpec | undefined,
  ): balancer is ManagedLoadBalancerSpec =>
    balancer !== undefined &&
    role === (balancer.onControlPlanes ? "control-plane" : "load-balancer");
  const present = managedLoadBalancerOf(spec);
  if (runsOnRole(present)) {
    // If the former load balancer ran on these same hosts, and the present one has no virtual IP, the hosts keep the former virtual IP.
    const virtualIp = present.virtualIp ?? sharedFormerBalancerOf(spec)?.virtualIp;
    return virtualIp === present.virtualIp ? present : { ...present, virtualIp };
  }
  const former = managedFormerBalancerOf(spec);
  return runsOnRole(former) ? former : undefined;
}

/** The hosts that run the load balancer: dedicated hosts or the control plane nodes. */
export function loadBalancerHostsOf(
  spec: Pick<Spec, "loadBalancer" | "controlPlanes">,
): readonly HostSpec[] {
  return loadBalancerOnControlPlanes(spec) ? spec.controlPlanes : dedicatedLoadBalancersOf(spec);
}

/** The dedicated load balancer hosts. */
export function dedicatedLoadBalancersOf(spec: Pick<Spec, "loadBalancer">): readonly HostSpec[] {
  return managedLoadBalancerOf(spec)?.hosts ?? [];
}

/** The dedicated etcd hosts; none with stacked or existing etcd. */
export function etcdHostsOf({ etcd }: Pick<Spec, "etcd">): readonly HostSpec[] {
  return etcd.topology === "external" ? etcd.hosts : [];
}

/** The hosts with an etcd member that the stack manages: the dedicated etcd hosts, or the control plane nodes with stacked etcd. */
export function etcdMembersOf(spec: Pick<Spec, "etcd" | "controlPlanes">): readonly HostSpec[] {
  return spec.etcd.topology === "stacked" ? spec.controlPlanes : etcdHostsOf(spec);
}

/** Where etcd runs, whoever manages it. */
export interface EtcdPlacement {
  /** The hosts of the stack that have a member. */
  readonly hosts: readonly HostSpec[];
  /** How many members there are, also outside of the stack. */
  readonly size: number;
}

/**
 * Where etcd's members run, as far as the stack file shows it. Each endpoint of an existing etcd counts as a member, and is placed on the
 * node with that address or name, if any. Steps ask etcd itself, and so also find unlisted members (scripts/control-plane/existing-members.sh).
 */
export function etcdPlacementOf(
  spec: Pick<Spec, "etcd" | "controlPlanes" | "workers">,
): EtcdPlacement {
  const { etcd } = spec;
  if (etcd.topology !== "existing")
    return { hosts: etcdMembersOf(spec), size: etcdMembersOf(spec).length };
  const hosts = [...spec.controlPlanes, ...spec.workers].filter((node) =>
    isEtcdEndpoint(node, etcd),
  );
  return { hosts, size: etcd.endpoints.length };
}

/** Whether an endpoint of an existing etcd has a host's address or name. */
export function isEtcdEndpoint(
  { name, address }: Pick<HostSpec, "name" | "address">,
  { endpoints }: ExistingEtcdSpec,
): boolean {
  return endpoints.some((url) =>
    [name, address].some((host) => url.startsWith(`https://${host}:`)),
  );
}

/** Whether hosts of a role are nodes of Kubernetes. */
export function isKubernetesNode(role: Role): boolean {
  return role === "control-plane" || role === "worker";
}

/** Whether hosts of a role have an etcd member. */
export function hasEtcd(role: Role, { etcd }: Pick<Spec, "etcd">): boolean {
  return role === (etcd.topology === "stacked" ? "control-plane" : "etcd");
}

/** The quorum of an etcd with this many members. */
export function quorumOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

/** The client URLs of an etcd that is not stacked. They are sorted, so that another order in the stack file restarts no API server. */
export function etcdEndpointsOf(etcd: ExternalEtcdSpec | ExistingEtcdSpec): readonly string[] {
  if (etcd.topology === "existing") return etcd.endpoints.toSorted();
  return etcd.hosts.map(({ address }) => `https://${address}:${etcdPorts.clients}`).sort();
}

/** The files on control plane nodes with which API servers log in to an etcd that is not stacked. The keys are kubeadm's field names. */
export const externalEtcdFiles = {
  caFile: "/etc/kubernetes/pki/etcd/ca.crt",
  certFile: "/etc/kubernetes/pki/apiserver-etcd-client.crt",
  keyFile: "/etc/kubernetes/pki/apiserver-etcd-client.key",
} as const;

/** The entries of the secret `pki` with which the API servers log in to an existing etcd. */
export const etcdAccessFiles = {
  authorities: "etcd/ca.crt",
  certificate: "apiserver-etcd-client.crt",
  key: "apiserver-etcd-client.key",
} as const;

/**
 * The version of an external etcd: the stack file's, or the default for its Kubernetes version. A rollback of Kubernetes does not
 * downgrade etcd, so the default is then that of the newer version (`rollback.from`).
 */
export function etcdVersionOf(
  { kubernetes }: Pick<Spec, "kubernetes">,
  { version }: Pick<ExternalEtcdSpec, "version">,
): string {
  return version ?? defaultEtcdVersion(kubernetes.rollback?.from ?? kubernetes.version);
}

/** All Kubernetes nodes, the control plane nodes first. */
export function nodesOf(spec: Spec): readonly NodeSpec[] {
  return [...spec.controlPlanes, ...spec.workers];
}

/** The first control plane node that is not in maintenance. Steps for the whole cluster run on it, such as `kubeadm init`. */
export function firstControlPlaneOf(spec: Spec): NodeSpec {
  const first = spec.controlPlanes.find(({ maintenance }) => !maintenance);
  if (first === undefined)
    throw new Error("validation accepts no stack file without an active control plane");
  return first;
}

/**
 * Names and addresses for the API servers' certificates, in addition to kubeadm's: the endpoint, the virtual IP and every load
 * balancer, and the former endpoint and virtual IP.
 */
export function certificateNamesOf(spec: Spec): readonly string[] {
  const loadBalancers = loadBalancerHostsOf(spec).flatMap(({ name, address }) => [name, address]);
  const virtualIp = managedLoadBalancerOf(spec)?.virtualIp;
  const names = [
    endpointOf(spec).host,
    virtualIp,
    ...loadBalancers,
    spec.formerLoadBalancer?.endpoint,
    managedFormerBalancerOf(spec)?.virtualIp,
    "127.0.0.1",
  ];
  return [...new Set(names.filter((name) => name !== undefined))];
}

/** A host as the stack file has it. */
export interface HostEntry {
  readonly role: Role;
  /** The host's path in the stack file, such as `controlPlanes[1]`. */
  readonly path: string;
  readonly host: HostSpec;
}

/** All hosts with their roles: load balancers and etcd hosts first, then the nodes. */
export function hostEntriesOf(spec: Spec): readonly HostEntry[] {
  const entriesAt = (path: string, role: Role, hosts: readonly HostSpec[]): HostEntry[] =>
    hosts.map((host, i) => ({ role, path: `${path}[${i}]`, host }));
  return [
    ...entriesAt("loadBalancer.hosts", "load-balancer", dedicatedLoadBalancersOf(spec)),
    ...entriesAt(
      "formerLoadBalancer.hosts",
      "load-balancer",
      managedFormerBalancerOf(spec)?.hosts ?? [],
    ),
    ...entriesAt("etcd.hosts", "etcd", etcdHostsOf(spec)),
    ...entriesAt("controlPlanes", "control-plane", spec.controlPlanes),
    ...entriesAt("workers", "worker", spec.workers),
  ];
}

/** All hosts, in the order of {@link hostEntriesOf}. */
export function hostsOf(spec: Spec): readonly HostSpec[] {
  return hostEntriesOf(spec).map(({ host }) => host);
}

/** The nodes that take pods without tolerations. */
export function nodesForPods({ controlPlanes, workers }: Spec): readonly NodeSpec[] {
  const candidates = [...controlPlanes.filter(({ schedulable }) => schedulable), ...workers];
  return candidates.filter(({ taints }) =>
    taints.every(({ effect }) => effect === "PreferNoSchedule"),
  );
}

/** Where nodes keep their local volumes; `undefined` without the setting `localStorage`. */
export function volumesDirectoryOf({ localStorage }: Spec): string | undefined {
  return localStorage?.enabled ? localStorage.directory : undefined;
}

/** The digest that `kubeadm-ha adopt` has written for a host into `adopt.hosts`, by which steps recognize an adoptee; else `undefined`. */
export function adoptionDigestOf({ adopt }: Spec, name: string): string | undefined {
  return new Map(Object.entries(adopt?.hosts ?? {})).get(name);
}
