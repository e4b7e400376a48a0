// Validation rules that compare the pod network (`network.cni`) with the settings of the kubelet and kube-proxy.
// `readKubernetes` gives the settings of the section `kubernetes` without the malformed ones, which another rule reports.
import type { Problem } from "../../common/problem";
import { valueAt } from "../../common/tree";
import { kubeadmApi } from "../../constants/versions";
import { readKubernetes } from "../../schema/fragments/fragments";
import { nodeMaskOf } from "./network";
import type { Settings } from "./rule";

/** Checks that a node's subnet has enough addresses for `maxPods`. Only flannel and Cilium are known to take pods' addresses from it. */
export function podAddressProblems({
  kubernetes,
  network: { cni, ipv6 },
}: Settings<"kubernetes" | "network">): Problem[] {
  if (cni.plugin !== "flannel" && cni.plugin !== "cilium") return [];
  const { settings } = readKubernetes(kubernetes);
  const prefixLength = nodeMaskOf(kubernetes);
  // The count is rough: a few of the addresses are not for pods, and a few pods have the node's address.
  const addresses = 2 ** (32 - prefixLength);
  return ["kubelet.maxPods", "kubeletArguments.max-pods"]
    .filter((path) => Number(valueAt(settings, path)) > addresses)
    .map((path) => ({
      path: `kubernetes.${path}`,
      message: `a node's /${prefixLength} has only ${addresses} addresses for pods; lower this number, or give a new cluster larger subnets with the controller manager's argument node-cidr-mask-size${ipv6 ? "-ipv4" : ""}`,
    }));
}

/** Checks that Services are implemented exactly once: by kube-proxy or by Cilium. Only flannel and Cilium are checked. */
export function kubeProxyProblems({
  kubernetes,
  network: { cni },
}: Settings<"kubernetes" | "network">): Problem[] {
  const { settings } = readKubernetes(kubernetes);
  const path = "kubernetes.cluster.proxy.disabled";
  const isDisabled = valueAt(settings, "cluster.proxy.disabled");
  if (cni.plugin === "flannel" && isDisabled === true) {
    const message =
      "Services do not work with flannel and without kube-proxy; remove this setting, or set network.cni to a pod network that replaces kube-proxy";
    return [{ path, message }];
  }
  if (cni.plugin !== "cilium") return [];
  const problems: Problem[] = [];
  // `proxy.disabled` may be left out. If it is set, it must have the same value as `replaceKubeProxy`.
  if (typeof isDisabled === "boolean" && isDisabled !== cni.replaceKubeProxy) {
    const message = `contradicts network.cni.replaceKubeProxy, which is ${cni.replaceKubeProxy}; remove it, and set only that`;
    problems.push({ path, message });
  }
  if (!cni.replaceKubeProxy) return problems;
  // Replacing kube-proxy needs kubeadm's `proxy.disabled`, which keeps kubeadm from installing it. The format v1beta3 lacks that key.
  if (kubeadmApi(kubernetes.version) === "v1beta3") {
    const message =
      "needs Kubernetes 1.31 or later; raise kubernetes.version, or remove this setting";
    problems.push({ path: "network.cni.replaceKubeProxy", message });
  }
  if (Object.keys(settings.kubeProxy).length > 0) {
    const message = "has no effect with network.cni.replaceKubeProxy; remove one of them";
    problems.push({ path: "kubernetes.kubeProxy", message });
  }
  return problems;
}
