// Builds the parameters of a host's preparation: the step that installs its packages, container runtime and images. The run and the plan
// both use them. components/steps/host.ts explains each parameter.
import { isIPv4 } from "node:net";

import { minor } from "semver";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { valueAt, type Tree } from "../../../config/common/tree";
import { ipv6AddressOf } from "../../../config/facts/dualStack";
import {
  sharedFormerBalancerOf,
  specOfSeparateFormer,
} from "../../../config/facts/formerLoadBalancer";
import { sandboxImageOf } from "../../../config/facts/kubeadmImages";
import { needsOfNode } from "../../../config/facts/nodeNeeds";
import { specWithOverrides } from "../../../config/facts/ownSettings";
import { requestsServingCertificates } from "../../../config/facts/servingCertificates";
import { staticPodImagesOf, staticPodsOf } from "../../../config/facts/staticPods";
import {
  adoptionDigestOf,
  endpointOf,
  etcdVersionOf,
  hasEtcd,
  loadBalancerHostsOf,
  loadBalancerOfRole,
  managedLoadBalancerOf,
  nodesOf,
  volumesDirectoryOf,
  type HostEntry,
} from "../../../config/facts/topology";
import { secondsOf } from "../../../config/schema/fragments/scalars";
import type {
  HostAddress,
  HostSpec,
  ManagedLoadBalancerSpec,
  Spec,
} from "../../../config/schema/spec";
import { podNetworkOf } from "../../network/podNetwork";
import { yesIf } from "../../steps/definition";
import type { BuiltParameters, PrepareStep } from "../../steps/steps";
import { configParameters, lowestVersionParameter, registryMirror } from "../kubernetes/containerd";
import { imagesConfiguration, kubeletArguments } from "../kubernetes/kubeadm";
import { nodeServiceParameters } from "../kubernetes/updateParameters";
import { versionParameters } from "../kubernetes/versions";
import { kubernetesRepository, mirrorSource } from "./apt";
import { hasFirewall } from "./firewall";
import { etcdReleases, packagesOf } from "./packages";
import { coversDefaultMirror } from "./registries";

/**
 * A union with one member for each preparing step: the step's name, and its parameters as `inputs`. `T` is the type of the parameter
 * CLUSTER_ID: an Output in a run, and a string in the plan.
 */
export type PrepareParameters<T> = {
  readonly [S in PrepareStep]: {
    readonly step: S;
    readonly inputs: BuiltParameters<S, T, "CLUSTER_ID"> & { readonly HOST_NAME: string };
  };
}[PrepareStep];

/** What a preparation takes from the local files that the settings name. */
export type PreparationFiles = Pick<ClusterConfig, "aptKey" | "etcdChecksums">;

/** A host, and what its preparation needs of the stack. */
export interface HostToPrepare<T> extends HostEntry {
  readonly config: PreparationFiles & { readonly spec: Spec };
  readonly clusterId: T;
}

/** The images of kubeadm that a worker runs. CoreDNS is among them, because it may be scheduled anywhere. */
const workerImages = ["coredns", "kube-proxy", "pause"];
const controlPlaneImages = ({ etcd }: Spec): readonly string[] => [
  ...workerImages,
  // The etcd image is pulled for a stacked etcd. It is also pulled for an existing etcd, because steps need the etcdctl in it.
  ...(etcd.topology === "external" ? [] : ["etcd"]),
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
];

/** Chooses the step that prepares a host, and builds its parameters. */
export function prepareParameters<T>(context: HostToPrepare<T>): PrepareParameters<T> {
  const { role, host, config } = context;
  const base = baseParameters(context);
  switch (role) {
    case "load-balancer":
      return { step: "prepare-load-balancer", inputs: base };
    case "etcd":
      return { step: "prepare-etcd", inputs: { ...base, ...etcdParameters(config) } };
    case "control-plane":
    case "worker":
      return {
        step: "prepare-node",
        inputs: {
          ...base,
          ...nodeParameters(role, host, config.spec),
          // `ADOPT` is set for a node that is taken over from an existing cluster. Only such a node needs ADDRESS, for its --node-ip.
          ADDRESS: base.ADOPT === undefined ? undefined : host.address,
          IPV6_ADDRESS: ipv6AddressOf(host),
          ...nodeNeedParameters(config.spec, host),
        },
      };
  }
}

function etcdParameters({ spec, etcdChecksums }: HostToPrepare<unknown>["config"]) {
  const { etcd } = spec;
  if (etcd.topology !== "external")
    throw new Error(`a host is for an external etcd, but the stack has ${etcd.topology} etcd`);
  return {
    ETCD_VERSION: etcdVersionOf(spec, etcd),
    ...etcdDownload(spec, etcdChecksums),
  };
}

/** Builds the parameters with which a host downloads a release of an external etcd. */
export function etcdDownload(
  { mirror }: Spec,
  checksums: ClusterConfig["etcdChecksums"],
): Record<"ETCD_SOURCE" | "SHA256_AMD64" | "SHA256_ARM64", string> {
  return {
    ETCD_SOURCE: mirror.files === undefined ? etcdReleases : `${mirror.files}/etcd`,
    SHA256_AMD64: checksums.amd64 ?? "",
    SHA256_ARM64: checksums.arm64 ?? "",
  };
}

/**
 * Builds containerd's `hosts.toml` for the setting `mirror.images`. The text is empty without that mirror. It is also empty if the setting
 * `registries` covers that file, because another step then writes it.
 */
export function defaultMirror(spec: Spec): string {
  const { images } = spec.mirror;
  return images === undefined || coversDefaultMirror(spec) ? "" : registryMirror(images);
}

function nodeParameters(role: "control-plane" | "worker", host: HostSpec, spec: Spec) {
  const nodeSpec = specWithOverrides(spec, host);
  const { version, cluster } = spec.kubernetes;
  const images = role === "control-plane" ? controlPlaneImages(spec) : workerImages;
  return {
    ...versionParameters(spec, host),
    ...heldKubeletParameters(spec, nodeSpec.kubernetes.version),
    KUBERNETES_REPOSITORY: spec.mirror.apt === undefined ? kubernetesRepository(version) : "",
    ...nodeServiceParameters(spec),
    ...lowestVersionParameter(nodeSpec),
    REGISTRY_MIRROR: defaultMirror(spec),
    // The script uses this as a regular expression, to pick from the images that kubeadm lists.
    KUBEADM_IMAGES: images.join("|"),
    KUBEADM_CONFIG: imagesConfiguration(version, cluster),
    IMAGES: [...podNetworkOf(spec).images, ...staticPodImagesOf(staticPodsOf(spec, host))].join(
      "\n",
    ),
    ...configParameters(nodeSpec.containerd.settings),
    KUBELET_ARGUMENTS: kubeletArguments(nodeSpec.kubernetes.kubeletArguments),
    ...shutdownParameter(nodeSpec.kubernetes.kubelet),
    HAS_ETCD: hasEtcd(role, spec) ? "yes" : "no",
    EXISTING_ETCD: yesIf(spec.etcd.topology === "existing"),
    HAS_LOAD_BALANCER: loadBalancerOfRole(role, spec) === undefined ? "no" : "yes",
    APPROVES_KUBELETS: yesIf(role === "control-plane" && requestsServingCertificates(spec)),
    VOLUMES_DIRECTORY: volumesDirectoryOf(spec),
  } as const;
}

/** Builds the parameters with the user's packages, kernel modules and sysctls for a node. Each is `undefined` if there are none. */
export function nodeNeedParameters(
  spec: Spec,
  node: HostSpec,
): Record<"NODE_PACKAGES" | "NODE_MODULES" | "NODE_SYSCTLS", string | undefined> {
  const { packages, kernelModules, sysctls } = needsOfNode(spec, node);
  return {
    NODE_PACKAGES: packages.join(" ") || undefined,
    NODE_MODULES: kernelModules.join(" ") || undefined,
    NODE_SYSCTLS: sysctls.map(([name, value]) => `${name}=${value}`).join("\n") || undefined,
  };
}

/**
 * Builds the parameters of a worker whose `kubeletVersion` holds it at an older minor version than the cluster's. The worker needs that
 * version's apt repository. It also keeps that version's sandbox (pause) image, because another image would restart containerd.
 */
function heldKubeletParameters(
  { kubernetes: { version, cluster }, mirror }: Spec,
  kubeletVersion: string,
): { KUBELET_REPOSITORY?: string; SANDBOX_IMAGE?: string } {
  if (minor(kubeletVersion) === minor(version)) return {};
  return {
    ...(mirror.apt === undefined && { KUBELET_REPOSITORY: kubernetesRepository(kubeletVersion) }),
    SANDBOX_IMAGE: sandboxImageOf(kubeletVersion, cluster),
  };
}

function baseParameters<T>({ host, role, config, clusterId }: HostToPrepare<T>) {
  const { spec, aptKey } = config;
  return {
    ADOPT: adoptionDigestOf(spec, host.name),
    HOST_NAME: host.name,
    ROLE: role,
    CLUSTER_ID: clusterId,
    APT_SOURCE: mirrorSource(spec.mirror.apt),
    APT_KEY: aptKey ?? "",
    ...packagesOf(role, spec),
    SERVICE_UPDATES: spec.serviceUpdates === "system" ? "system" : undefined,
    PROXY_EXCEPTIONS: proxyExceptions(spec).join(","),
    HAS_FIREWALL: yesIf(hasFirewall(spec)),
    HOSTS_ENTRIES: spec.network.hostsEntries ? hostsEntries(hostsFileEntries(spec)) : "",
  } as const;
}

/**
 * Lists what a host reaches without its HTTP proxy: the cluster's networks, its endpoint and the mirror. The hosts' addresses are left out.
 * Otherwise each new host would change the list, and a changed list restarts containerd on all other hosts.
 */
export function proxyExceptions(spec: Spec): string[] {
  const { mirror, network } = spec;
  const mirrors = [mirror.apt?.url, mirror.images, mirror.files].filter((url) => url !== undefined);
  return [
    ...new Set([
      "localhost",
      "127.0.0.1",
      network.podSubnet,
      network.serviceSubnet,
      ...(network.ipv6 ? ["::1", network.ipv6.podSubnet, network.ipv6.serviceSubnet] : []),
      ".svc",
      `.${network.dnsDomain}`,
      endpointOf(spec).host,
      ...mirrors.map((url) => new URL(url).hostname),
    ]),
  ];
}

/** Lists the entries for /etc/hosts: the endpoint's name, the former endpoint's name during a move, and each node. */
function hostsFileEntries(spec: Spec): HostAddress[] {
  const presentEntries = endpointEntries(spec, endpointOf(spec).host, managedLoadBalancerOf(spec));
  const isNotListedYet = (entry: HostAddress): boolean =>
    !presentEntries.some(({ name, address }) => name === entry.name && address === entry.address);
  return [
    ...presentEntries,
    ...formerEndpointEntries(spec).filter(isNotListedYet),
    ...nodesOf(spec).map(({ name, address }) => ({ name, address })),
  ];
}

/** While the cluster moves to a new endpoint, maps the former endpoint's name. A load balancer that the user runs gets no entry. */
function formerEndpointEntries(spec: Spec): HostAddress[] {
  if (spec.formerLoadBalancer === undefined) return [];
  const { endpoint } = spec.formerLoadBalancer;
  const balancerOnSameHosts = sharedFormerBalancerOf(spec);
  if (balancerOnSameHosts !== undefined)
    return endpointEntries(spec, endpoint, balancerOnSameHosts);
  const specBeforeMove = specOfSeparateFormer(spec);
  if (specBeforeMove === undefined) return [];
  return endpointEntries(specBeforeMove, endpoint, managedLoadBalancerOf(specBeforeMove));
}

/** Maps an endpoint's name to the virtual IP, or else to every load balancer's address. An endpoint that is an address needs no entry. */
function endpointEntries(
  spec: Spec,
  endpoint: string,
  balancer: ManagedLoadBalancerSpec | undefined,
): HostAddress[] {
  const virtualIp = balancer?.virtualIp;
  const addresses =
    virtualIp === undefined ? loadBalancerHostsOf(spec).map(({ address }) => address) : [virtualIp];
  return isIPv4(endpoint) ? [] : addresses.map((address) => ({ name: endpoint, address }));
}

/** Builds the lines that kubeadm-ha adds to /etc/hosts. If there are none, the host removes those of an earlier run. */
export function hostsEntries(entries: readonly HostAddress[]): string {
  return entries.map(({ address, name }) => `${address} ${name}\n`).join("");
}

/**
 * Works out for how long a node's kubelet delays a shutdown. Without a grace period there is no parameter.
 *
 * @param kubelet the kubelet's settings on that node.
 */
export function shutdownParameter(kubelet: Tree): { readonly SHUTDOWN_SECONDS?: string } {
  const byPriority = kubelet["shutdownGracePeriodByPodPriority"];
  const periods: readonly unknown[] = Array.isArray(byPriority) ? byPriority : [];
  // The kubelet ends the pods of one priority after the other, so the periods add up. It accepts either these periods or
  // `shutdownGracePeriod`, and not both. So `Math.max` below picks the setting that is there.
  const sum = periods.reduce<number>(
    (total, period) => total + Number(valueAt(period, "shutdownGracePeriodSeconds") ?? 0),
    0,
  );
  const seconds = Math.ceil(Math.max(sum, secondsOf(kubelet["shutdownGracePeriod"]) ?? 0));
  return seconds > 0 ? { SHUTDOWN_SECONDS: String(seconds) } : {};
}
