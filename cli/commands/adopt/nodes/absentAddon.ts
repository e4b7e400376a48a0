import { kubeadmApi } from "../../../../config/constants/versions";
import type { Description } from "../description";
import { note } from "../findings";
import type { FoundCluster } from "../foundCluster";

/** kubeadm's add-ons, by their keys in its ClusterConfiguration. */
const names = { proxy: "kube-proxy", dns: "CoreDNS" };

/**
 * Describes, for `kubeadm-ha adopt`, a cluster that runs without kube-proxy or CoreDNS. The stack file gets `disabled: true` for that
 * add-on. kubeadm's API v1beta3 has no such setting, so older clusters only get a note.
 */
export function describeAbsent(addon: keyof typeof names, { version }: FoundCluster): Description {
  if (kubeadmApi(version) !== "v1beta3") {
    return { settings: { kubernetes: { cluster: { [addon]: { disabled: true } } } }, findings: [] };
  }
  const remark = note(
    `the cluster stays without kubeadm's ${names[addon]}`,
    `from Kubernetes 1.31 on, say so with kubernetes.cluster.${addon}.disabled`,
  );
  return { settings: {}, findings: [remark] };
}
