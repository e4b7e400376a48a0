// Derives kubeadm's cluster-wide settings from a stack file, and builds the ClusterConfiguration from them.
import { asTree, isTree, type Tree } from "../../../config/common/tree";
import {
  kubeadmApi,
  kubeadmValidityHours,
  type KubeadmApi,
} from "../../../config/constants/versions";
import { subnetList, type Subnets } from "../../../config/facts/dualStack";
import { etcdPorts } from "../../../config/facts/ports";
import { requestsServingCertificates } from "../../../config/facts/servingCertificates";
import {
  certificateNamesOf,
  endpointText,
  etcdEndpointsOf,
  externalEtcdFiles,
  nodesOf,
} from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { merge } from "../../text/merge";
import { withControlPlaneFilesVolume } from "./controlPlaneFiles";
import { encryptionArguments } from "./encryption";

/** The settings that all kubeadm configurations of a cluster have in common. */
export interface KubeadmCluster {
  /** The version of kubeadm's configuration format: v1beta3 or v1beta4. */
  readonly api: KubeadmApi;
  readonly clusterName: string;
  /** The version without a leading v. */
  readonly kubernetesVersion: string;
  /** The API's endpoint, `host:port`. */
  readonly endpoint: string;
  readonly podSubnet: string;
  readonly serviceSubnet: string;
  /** Only with dual stack: the IPv6 networks, and the IPv6 address of each node by its name. */
  readonly ipv6?: Subnets & { readonly addresses: ReadonlyMap<string, string | undefined> };
  readonly dnsDomain: string;
  /** Names and addresses for the API servers' certificates, in addition to kubeadm's and the user's. */
  readonly certificateNames: readonly string[];
  /** How long the certificates that kubeadm issues are valid. */
  readonly certificateValidityHours: number;
  /** The client URLs of an external or existing etcd; `undefined` with stacked etcd. */
  readonly etcdEndpoints?: readonly string[];
  /** Whether other hosts can read the components' metrics. */
  readonly isMonitored: boolean;
  /** Whether the API servers encrypt Secrets with the generated key. That depends on Pulumi's state too, so clusterSettings.ts sets it. */
  readonly encryptsSecrets?: boolean;
  /** Whether the cluster's CA is being rotated, so that ca.crt has both the old and the new certificate. */
  readonly hasTwoCas?: boolean;
  /** Whether the kubelets request serving certificates, and the API servers verify them. */
  readonly verifiesKubelets?: boolean;
  /** kubeadm preflight checks whose errors are shown as warnings. */
  readonly ignorePreflightErrors: readonly string[];
  /** The directory on the host that has kubeadm's patches; `undefined` without patches. */
  readonly patchesDirectory?: string;
  /** The user's parts of the ClusterConfiguration and of the kubelet's and kube-proxy's configurations. They win over generated values. */
  readonly fragments: {
    readonly cluster: Tree;
    readonly kubelet: Tree;
    readonly kubeProxy: Tree;
  };
}

/** Derives the kubeadm settings from a stack file. */
export function kubeadmCluster(spec: NamedSpec): KubeadmCluster {
  const { kubernetes, network } = spec;
  return {
    api: kubeadmApi(kubernetes.version),
    clusterName: spec.name,
    kubernetesVersion: kubernetes.version,
    endpoint: endpointText(spec),
    podSubnet: network.podSubnet,
    serviceSubnet: network.serviceSubnet,
    ...(network.ipv6 && {
      ipv6: {
        ...network.ipv6,
        addresses: new Map(nodesOf(spec).map(({ name, ipv6Address }) => [name, ipv6Address])),
      },
    }),
    dnsDomain: network.dnsDomain,
    certificateNames: certificateNamesOf(spec),
    certificateValidityHours: kubernetes.certificates.validityHours,
    ...(spec.etcd.topology !== "stacked" && { etcdEndpoints: etcdEndpointsOf(spec.etcd) }),
    isMonitored: spec.monitoring !== undefined,
    ...(hasTwoCas(spec) && { hasTwoCas: true }),
    verifiesKubelets: requestsServingCertificates(spec),
    ignorePreflightErrors: kubernetes.ignorePreflightErrors,
    fragments: {
      cluster: kubernetes.cluster,
      kubelet: kubernetes.kubelet,
      kubeProxy: kubernetes.kubeProxy,
    },
  };
}

/**
 * Whether ca.crt has two certificates. `keys.replace` asks for a rotation of keys, which includes the CA unless its list `only` leaves the
 * CA out. The old CA stays in the file until the last phase, `drop`.
 */
function hasTwoCas({ keys }: NamedSpec): boolean {
  const rotation = keys?.replace;
  if (rotation === undefined || rotation.phase === "drop") return false;
  return rotation.only === undefined || rotation.only.includes("ca");
}

/** Builds the ClusterConfiguration: the user's settings, merged over the generated ones. */
export function clusterConfiguration(cluster: KubeadmCluster): Tree {
  const { api, certificateValidityHours } = cluster;
  const userSettings = cluster.hasTwoCas
    ? userSettingsWithSignerFile(cluster)
    : cluster.fragments.cluster;
  const configuration = merge(
    {
      apiVersion: `kubeadm.k8s.io/${api}`,
      kind: "ClusterConfiguration",
      clusterName: cluster.clusterName,
      kubernetesVersion: `v${cluster.kubernetesVersion}`,
      controlPlaneEndpoint: cluster.endpoint,
      networking: {
        podSubnet: subnetList(cluster, "podSubnet"),
        serviceSubnet: subnetList(cluster, "serviceSubnet"),
        dnsDomain: cluster.dnsDomain,
      },
      ...(cluster.etcdEndpoints !== undefined && {
        etcd: {
          external: {
            endpoints: [...cluster.etcdEndpoints],
            ...externalEtcdFiles,
          },
        },
      }),
      // The certificates get ECDSA keys, like the CAs that we generate. That also works with a user's RSA CA. v1beta3 lacks this setting.
      ...(api === "v1beta4" && { encryptionAlgorithm: "ECDSA-P256" }),
      ...(certificateValidityHours !== kubeadmValidityHours && {
        certificateValidityPeriod: `${certificateValidityHours}h0m0s`,
      }),
    },
    userSettings,
  );
  // The sections below are built after the merge, because they add to the user's lists of arguments and names, which a merge would replace.
  const { apiServer } = configuration;
  return withControlPlaneFilesVolume({
    ...configuration,
    // These two are set again, because the user may have pasted kubeadm's placeholders for them, such as `clusterName: kubernetes`.
    clusterName: cluster.clusterName,
    kubernetesVersion: `v${cluster.kubernetesVersion}`,
    ...(cluster.isMonitored && componentsWithOpenMetrics(cluster, configuration)),
    ...(cluster.etcdEndpoints === undefined && { etcd: stackedEtcd(cluster, configuration) }),
    apiServer: {
      ...(isTree(apiServer) && apiServer),
      certSANs: apiServerNames(cluster),
      extraArgs: apiServerArguments(cluster),
    },
  });
}

/** Returns the names and addresses that the API servers' certificates have in addition to kubeadm's: the stack's and the user's. */
export function apiServerNames(cluster: KubeadmCluster): readonly string[] {
  const { certSANs } = userApiServer(cluster);
  const userNames = Array.isArray(certSANs) ? certSANs.map(String) : [];
  return [...new Set([...cluster.certificateNames, ...userNames])];
}

/** The argument with which an API server verifies the kubelets' serving certificates. */
export const kubeletVerification = {
  "kubelet-certificate-authority": "/etc/kubernetes/pki/ca.crt",
} as const;

/** Returns the API server's `extraArgs`: the user's, and our defaults. */
function apiServerArguments(cluster: KubeadmCluster): unknown {
  return withDefaultArguments(cluster.api, userApiServer(cluster)["extraArgs"], {
    // Without this argument an API server takes a minute to end, because it waits for its watches.
    "shutdown-watch-termination-grace-period": "3s",
    ...(cluster.verifiesKubelets && kubeletVerification),
    ...(cluster.encryptsSecrets && encryptionArguments),
  });
}

/**
 * Makes the controller manager and the scheduler serve their metrics on all addresses instead of the loopback address. A single address
 * is not possible, because kubeadm has one configuration for all control plane nodes.
 */
function componentsWithOpenMetrics({ api }: KubeadmCluster, configuration: Tree): Tree {
  const withOpenMetrics = (component: unknown): Tree => {
    const settings = asTree(component);
    return {
      ...settings,
      extraArgs: withDefaultArguments(api, settings["extraArgs"], { "bind-address": "0.0.0.0" }),
    };
  };
  const { controllerManager, scheduler } = configuration;
  return {
    controllerManager: withOpenMetrics(controllerManager),
    scheduler: withOpenMetrics(scheduler),
  };
}

/**
 * Returns the user's settings, with an argument that makes the controller manager sign with signer.crt. That file has only the CA that
 * signs. The controller manager would refuse ca.crt, which has two certificates during a rotation.
 */
function userSettingsWithSignerFile({ api, fragments: { cluster } }: KubeadmCluster): Tree {
  const settings = isTree(cluster["controllerManager"]) ? cluster["controllerManager"] : {};
  const signer = { "cluster-signing-cert-file": "/etc/kubernetes/pki/signer.crt" };
  const extraArgs = withDefaultArguments(api, settings["extraArgs"], signer);
  return { ...cluster, controllerManager: { ...settings, extraArgs } };
}

/**
 * Builds the section `etcd` for stacked etcd. With `initial-cluster-state: existing`, a member without data can only join, and never starts
 * a second cluster. The very first member needs no exception, because our step `init` creates its data
 * (docs/develop/design.md#etcd-never-starts-a-second-cluster).
 */
function stackedEtcd({ api, isMonitored }: KubeadmCluster, configuration: Tree): Tree {
  const etcd = isTree(configuration["etcd"]) ? configuration["etcd"] : {};
  const local = isTree(etcd["local"]) ? etcd["local"] : {};
  const extraArgs = withDefaultArguments(api, local["extraArgs"], {
    "initial-cluster-state": "existing",
    ...(isMonitored && { "listen-metrics-urls": `http://0.0.0.0:${etcdPorts.metrics}` }),
  });
  return { ...etcd, local: { ...local, extraArgs } };
}

/** Adds default arguments to the user's arguments of a component. The user's value wins. v1beta3 has a map, and v1beta4 a list. */
function withDefaultArguments(
  api: KubeadmApi,
  userArguments: unknown,
  defaults: Readonly<Record<string, string>>,
): unknown {
  if (api === "v1beta3") return { ...defaults, ...(isTree(userArguments) && userArguments) };
  const list: readonly unknown[] = Array.isArray(userArguments) ? userArguments : [];
  const added = Object.entries(defaults)
    .map(([name, value]) => ({ name, value }))
    .filter(({ name }) => !list.some((argument) => isTree(argument) && argument["name"] === name));
  return [...added, ...list];
}

function userApiServer({ fragments }: KubeadmCluster): Tree {
  const { apiServer } = fragments.cluster;
  return asTree(apiServer);
}
