// Validation rules for the keys of kubeadm, the kubelet and kube-proxy whose values kubeadm-ha decides. Such a value follows from another
// setting, or is a default on which the steps rely. Users paste these keys from their own kubeadm files. So a key is accepted if it has
// the value that kubeadm-ha would give it, and is refused with any other value.
import { isDeepStrictEqual } from "node:util";

import type { Problem } from "../../common/problem";
import { isTree, valueAt } from "../../common/tree";
import { subnetList } from "../../facts/dualStack";
import { apiServerPort } from "../../facts/ports";
import {
  endpointOf,
  etcdEndpointsOf,
  externalEtcdFiles,
  loadBalancerHostsOf,
} from "../../facts/topology";
import { isSampleValue } from "../../schema/fragments/fragments";
import { secondsOf } from "../../schema/fragments/scalars";
import { canonicalList } from "../../schema/ipv6";
import type { Settings } from "./rule";

const criSockets = ["run", "var/run"].map((run) => `unix:///${run}/containerd/containerd.sock`);

/** The allowed values of each key, by its path below `kubernetes`. `cluster` is kubeadm's ClusterConfiguration. */
const allowedValues: Readonly<Record<string, readonly string[]>> = {
  "cluster.apiVersion": ["kubeadm.k8s.io/v1beta4", "kubeadm.k8s.io/v1beta3"],
  "cluster.kind": ["ClusterConfiguration"],
  "cluster.certificatesDir": ["/etc/kubernetes/pki", "/etc/kubernetes/pki/"],
  "cluster.etcd.local.dataDir": ["/var/lib/etcd", "/var/lib/etcd/"],
  "kubelet.apiVersion": ["kubelet.config.k8s.io/v1beta1"],
  "kubelet.kind": ["KubeletConfiguration"],
  "kubelet.cgroupDriver": ["systemd"],
  "kubelet.staticPodPath": ["/etc/kubernetes/manifests", "/etc/kubernetes/manifests/"],
  "kubelet.containerRuntimeEndpoint": criSockets,
  "kubeProxy.apiVersion": ["kubeproxy.config.k8s.io/v1alpha1"],
  "kubeProxy.kind": ["KubeProxyConfiguration"],
  "kubeletArguments.cgroup-driver": ["systemd"],
  "kubeletArguments.pod-manifest-path": ["/etc/kubernetes/manifests", "/etc/kubernetes/manifests/"],
};

/** The keys that must not be set, since they differ on each node or replace a whole configuration. Each maps to what to set instead. */
const forbiddenKeys: Readonly<Record<string, string>> = {
  "kubeProxy.hostnameOverride": "the node's name",
  "kubeletArguments.config": "kubernetes.kubelet",
  "kubeletArguments.node-ip": "the node's address",
  "kubeletArguments.hostname-override": "the node's name",
};

/** Checks the keys whose values depend on nothing outside the section `kubernetes`. */
export function decidedSettingProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  const { version, certificates } = kubernetes;
  const isHours = (count: number) => (value: unknown) => secondsOf(value) === count * 3600;
  const nothingAllowed = (): boolean => false;
  const tenYearsInHours = 87_600;
  return [
    ...Object.entries(allowedValues).flatMap(([path, values]) =>
      refuseUnless(
        kubernetes,
        path,
        oneOf(values),
        `can only be ${values[0]}; remove this setting`,
      ),
    ),
    ...Object.entries(forbiddenKeys).flatMap(([path, instead]) =>
      refuseUnless(kubernetes, path, nothingAllowed, `set ${instead} instead`),
    ),
    ...refuseUnless(
      kubernetes,
      "cluster.kubernetesVersion",
      oneOf([version, `v${version}`]),
      differsMessage("kubernetes.version"),
    ),
    ...refuseUnless(
      kubernetes,
      "cluster.certificateValidityPeriod",
      isHours(certificates.validityHours),
      differsMessage("kubernetes.certificates.validityHours"),
    ),
    ...refuseUnless(
      kubernetes,
      "cluster.caCertificateValidityPeriod",
      isHours(tenYearsInHours),
      "has no effect: Pulumi creates the CAs, which are valid for ten years; remove this setting",
    ),
  ];
}

/** Checks that kubeadm's `clusterName` agrees with the setting `name`. */
export function clusterNameProblems({
  kubernetes,
  name,
}: Settings<"kubernetes" | "name">): Problem[] {
  return refuseUnless(kubernetes, "cluster.clusterName", oneOf([name]), differsMessage("name"));
}

/** Checks that kubeadm's `networking` agrees with the section `network`. */
export function networkingProblems({
  kubernetes,
  network,
}: Settings<"kubernetes" | "network">): Problem[] {
  // With dual stack, kubeadm's subnet is a list such as `10.244.0.0/16,fd00::/56`.
  return (["podSubnet", "serviceSubnet", "dnsDomain"] as const).flatMap((key) =>
    refuseUnless(
      kubernetes,
      `cluster.networking.${key}`,
      key === "dnsDomain"
        ? oneOf([network[key]])
        : (value) => typeof value === "string" && canonicalList(value) === subnetList(network, key),
      differsMessage(`network.${key}`),
    ),
  );
}

/** Checks that kubeadm's `controlPlaneEndpoint` agrees with the load balancer's endpoint. */
export function controlPlaneEndpointProblems(
  settings: Settings<"kubernetes" | "endpoint" | "loadBalancer" | "controlPlanes">,
): Problem[] {
  const { kubernetes, loadBalancer } = settings;
  // A load balancer that kubeadm-ha installs has no endpoint while it has no host. Another rule reports that.
  const isInstalledByUs = "hosts" in loadBalancer;
  if (isInstalledByUs && loadBalancerHostsOf(settings).length === 0) return [];
  const { host, port } = endpointOf(settings);
  // kubeadm's endpoint may leave out the default port.
  const values = [`${host}:${port}`, ...(port === apiServerPort ? [host] : [])];
  const setting = loadBalancer.kind === "existing" ? "loadBalancer.endpoint" : "endpoint";
  const message = `differs from the cluster's endpoint, ${host}:${port}; remove it, and set ${setting} or loadBalancer.port instead`;
  return refuseUnless(kubernetes, "cluster.controlPlaneEndpoint", oneOf(values), message);
}

/** Checks that kubeadm's `etcd.external` agrees with the section `etcd`. */
export function externalEtcdProblems({
  kubernetes,
  etcd,
}: Settings<"kubernetes" | "etcd">): Problem[] {
  // The user's value must be what kubeadm-ha would generate, but may list the endpoints in any order. Stacked etcd has no such value.
  const isGenerated = (value: unknown): boolean => {
    if (etcd.topology === "stacked" || !isTree(value)) return false;
    const { endpoints } = value;
    return isDeepStrictEqual(
      { ...value, endpoints: Array.isArray(endpoints) && endpoints.toSorted() },
      { endpoints: etcdEndpointsOf(etcd), ...externalEtcdFiles },
    );
  };
  return refuseUnless(kubernetes, "cluster.etcd.external", isGenerated, differsMessage("etcd"));
}

function differsMessage(setting: string): string {
  return `differs from ${setting}; remove it, and set ${setting} instead`;
}

function oneOf(values: readonly unknown[]): (value: unknown) => boolean {
  return (value) => values.includes(value);
}

/**
 * Reports a key that is set to a value that is not allowed. A placeholder from `kubeadm config print init-defaults`, such as
 * `clusterName: kubernetes`, passes here, and gets a warning elsewhere.
 *
 * @param path the key's path below `kubernetes`.
 */
function refuseUnless(
  kubernetes: Settings["kubernetes"],
  path: string,
  isAllowed: (value: unknown) => boolean,
  message: string,
): Problem[] {
  const value = valueAt(kubernetes, path);
  // An empty text counts as unset, except in an argument of the kubelet, where it replaces the generated argument.
  const isKubeletArgument = path.startsWith("kubeletArguments.");
  const isUnset = value === undefined || value === null || (value === "" && !isKubeletArgument);
  if (isUnset || isAllowed(value) || isSampleValue(kubernetes, path)) return [];
  return [{ path: `kubernetes.${path}`, message }];
}
