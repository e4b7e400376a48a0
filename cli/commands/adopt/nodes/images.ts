import { valueAt, type Tree } from "../../../../config/common/tree";
import { kubeadmImages } from "../../../../config/facts/kubeadmImages";
import type { Finding } from "../description";
import { findingIfAny, note, obstacle } from "../findings";
import type { FoundCluster } from "../foundCluster";
import { isStacked } from "../record";
import type { Containerd } from "./containerd";
import { linesOf, type Inventory } from "./inventory";
import { leafPathOf } from "./leaves";

/**
 * Checks, for `kubeadm-ha adopt`, that a node can get kubeadm's images. `pulumi up` pulls missing images with ctr. ctr does not use the
 * kubelet's registry logins, containerd's HTTP proxy, or a custom `registry.config_path`. So a node that has any of these must have the
 * images already.
 *
 * @param addons the parts of the new stack file that have the settings for kube-proxy and CoreDNS.
 */
export function imageRemarks(
  inventory: Inventory,
  containerd: Containerd,
  cluster: FoundCluster,
  addons: readonly Tree[],
): Finding[] {
  // `proxies` has "containerd" if containerd has an HTTP proxy, and "host" if /etc/environment has one. Our pulls do use the host's proxy.
  const proxies = inventory.facts("proxy");
  const logins = inventory.facts("logins");
  const unusedByCtr = [
    ...(proxies.includes("containerd") && !proxies.includes("host")
      ? ["containerd's HTTP proxy"]
      : []),
    ...logins.map((file) => `the logins in ${file}`),
    ...containerd.leaves
      .filter((leaf) => leafPathOf(leaf) === "registry.config_path")
      .map(({ value }) => `the files in ${String(value)}`),
  ].join(" and ");
  if (unusedByCtr === "") return [];
  const present = linesOf(inventory.part("images"));
  // A running node has images, so an empty list means that they could not be listed.
  if (present.length === 0) {
    return [
      note(
        `not checked: whether the node has kubeadm's images, which are pulled without ${unusedByCtr}`,
      ),
    ];
  }
  const missing = wantedImages(inventory, cluster, addons).filter(
    (image) => !present.includes(image),
  );
  // Without a configuration, crictl does not know containerd's socket.
  const crictl = "crictl -r unix:///run/containerd/containerd.sock";
  const pulls = missing.map((image) => `${crictl} pull ${image}`).join(" && ");
  const login = logins.length > 0 ? "; if the registry needs a login, add -u USER after pull" : "";
  return findingIfAny(missing, (list) =>
    obstacle(
      `the node lacks ${list}, which kubeadm-ha would pull without ${unusedByCtr}`,
      `run \`apt-get install cri-tools\` there, because kubeadm's package no longer brings crictl, and then \`${pulls}\`${login}`,
    ),
  );
}

/**
 * Returns the images that `pulumi up` wants on a node, as `nodeParameters` in components/render/hosts/preparation.ts does. etcd's image
 * is left out with a stacked etcd, because the running member has it already. With any other etcd, that image is needed for its etcdctl.
 */
function wantedImages(
  { host }: Inventory,
  { version, configuration }: FoundCluster,
  addons: readonly Tree[],
): readonly string[] {
  const clusterSetting = (key: string): unknown =>
    addons.map((addon) => valueAt(addon, `kubernetes.cluster.${key}`)).find(Boolean);
  const planned = { ...configuration, dns: clusterSetting("dns"), proxy: clusterSetting("proxy") };
  const all = kubeadmImages(version, planned, { withEtcd: !isStacked(configuration) });
  return host.role === "worker"
    ? all.filter((image) => /\/(coredns|kube-proxy|pause):/.test(image))
    : all;
}
