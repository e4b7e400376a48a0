import { listAt, valueAt, type Tree } from "../../../../config/common/tree";
import { kubeadmApi } from "../../../../config/constants/versions";
import { kubeadmImages } from "../../../../config/facts/kubeadmImages";
import type { Description, Finding } from "../description";
import { loss, note, restart } from "../findings";
import type { FoundCluster } from "../foundCluster";
import { textAt } from "../record";
import { describeAbsent } from "./absentAddon";

/**
 * Finds the settings with which an adopted cluster keeps its CoreDNS. `pulumi up` leaves the Deployment and its Corefile alone if the
 * Deployment has the image that kubeadm would install. So the settings must make kubeadm choose the running image.
 *
 * The findings tell the user whether the takeover would replace the Deployment or restart pods, and whether the image is pinned.
 */
export async function describeCoreDns(cluster: FoundCluster): Promise<Description> {
  const deployment = await cluster.get("/apis/apps/v1/namespaces/kube-system/deployments/coredns");
  if (deployment === undefined) return describeAbsent("dns", cluster);
  const image = textAt(listAt(deployment, "spec.template.spec.containers")[0], "image");
  // The Service's name shows who has installed CoreDNS: kubeadm calls it `kube-dns`, and kubespray calls it `coredns`.
  const isFromKubeadm =
    (await cluster.get("/api/v1/namespaces/kube-system/services/kube-dns")) !== undefined;
  const dns = settingsFor(image, isFromKubeadm, cluster);
  if (dns === undefined) {
    const deploymentLoss = loss(
      `no setting names CoreDNS's image ${image}, so kubeadm replaces its Deployment, with your edits of that; an edited Corefile stays`,
      "give it an image of the form REPOSITORY/coredns:TAG",
    );
    return { settings: {}, findings: [deploymentLoss, restart("CoreDNS, one pod at a time")] };
  }
  const pinnedTagNote = note(
    `CoreDNS keeps ${image}, also through upgrades`,
    isFromKubeadm
      ? "remove kubernetes.cluster.dns.imageTag to let it follow kubeadm"
      : "kubeadm has not installed it, and replaces it if its image differs from that setting; from Kubernetes 1.31 on, set kubernetes.cluster.dns.disabled: true",
  );
  return {
    settings: Object.keys(dns).length > 0 ? { kubernetes: { cluster: { dns } } } : {},
    findings: [...("imageTag" in dns ? [pinnedTagNote] : []), ...(await spreadRestarts(cluster))],
  };
}

/**
 * Returns the smallest section `dns` of kubeadm's ClusterConfiguration (`configuration`) with which kubeadm chooses this image, or leaves
 * CoreDNS alone. Returns `undefined` if there is no such section.
 */
function settingsFor(
  image: string,
  isFromKubeadm: boolean,
  { version, configuration }: FoundCluster,
): Tree | undefined {
  if (valueAt(configuration, "dns.disabled") === true) return { disabled: true };
  // kubeadm must not touch a CoreDNS that it has not installed. kubeadm's API v1beta3 has no `disabled`, so the image is pinned instead.
  if (!isFromKubeadm && kubeadmApi(version) !== "v1beta3") return { disabled: true };
  const [, imageRepository, imageTag] = /^(.+)\/coredns:([\w.-]+)$/.exec(image) ?? [];
  if (imageTag === undefined) return undefined;
  // The first candidate with which kubeadm would pull the image wins. A CoreDNS from another installer needs a pinned tag, or the next
  // upgrade would replace it.
  return [{}, { imageTag }, { imageRepository }, { imageRepository, imageTag }]
    .filter((dns) => isFromKubeadm || "imageTag" in dns)
    .find((dns) =>
      kubeadmImages(version, { ...configuration, dns }, { withEtcd: false }).includes(image),
    );
}

/** Announces a restart if all CoreDNS pods share a node: `pulumi up` then restarts one pod (`spread_coredns` in spread-coredns.sh). */
async function spreadRestarts(cluster: FoundCluster): Promise<Finding[]> {
  const pods = await cluster.get(
    "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-dns",
  );
  const nodes = listAt(pods, "items").flatMap((pod) => textAt(pod, "spec.nodeName") || []);
  const hasSeveralNodes = cluster.controlPlanes.length + cluster.workers.length > 1;
  return hasSeveralNodes && nodes.length > 1 && new Set(nodes).size === 1
    ? [restart(`one pod of CoreDNS, because all of them are on ${nodes[0]}`)]
    : [];
}
