// Lists what `pulumi up` downloads when it prepares one host, so that `kubeadm-ha plan --live` can check it beforehand. The list is read
// from the parameters that the run would give the host's preparation script, so the two cannot drift apart.
import { prepareParameters } from "../../../components/render/hosts/preparation";
import type { Applied } from "../../../components/state/state";
import type { PrepareStep, Values } from "../../../components/steps/steps";
import { etcdImageOf, expectedImages } from "../../../config/facts/kubeadmImages";
import type { HostEntry } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { releaseDownloads } from "../downloads/downloads";

/** What a host must be able to get. */
export interface HostDownloads {
  /** Each package as NAME or NAME=VERSION. containerd's package is not here, but in {@link sources}. */
  readonly packages: readonly string[];
  /** The apt sources and containerd's package, as parameters for the script read-route.sh. */
  readonly sources: Partial<Values<"read-route">>;
  readonly images: readonly string[];
  /** The URLs of etcd's archives, for all architectures. */
  readonly archives: readonly string[];
}

/** Reads the signing key of the apt mirror from `mirror.apt.keyFile`; empty if there is no mirror or no such file. */
export function aptKeyOf({ mirror: { apt } }: Spec): string {
  return (apt && readLocalFile(apt.keyFile)?.trim()) ?? "";
}

/**
 * Lists what this host downloads.
 *
 * @param intermediate the patch release that etcd must run before an upgrade to its next minor version, if it needs such a release.
 */
export function hostDownloadsOf(
  entry: HostEntry,
  spec: Spec,
  intermediate: string | undefined,
): HostDownloads {
  // etcd's checksums and the cluster id do not change what is downloaded, so they stay empty.
  const config = { spec, aptKey: aptKeyOf(spec), etcdChecksums: {} };
  const parameters: Applied<PrepareStep> = prepareParameters({
    ...entry,
    config,
    clusterId: "",
  }).inputs;
  const {
    APT_SOURCE = "",
    PACKAGES = "",
    CONTAINERD_PACKAGE = "",
    KUBERNETES_VERSION,
  } = parameters;
  const { version, cluster } = spec.kubernetes;
  // Only a node whose kubelet stays at an older minor version has a `KUBELET_REPOSITORY`. The slash is apt's syntax for a flat repository.
  const repositories = [parameters["KUBERNETES_REPOSITORY"], parameters["KUBELET_REPOSITORY"]];
  const SOURCES = repositories.flatMap((url) => (url ? `deb ${url} /` : [])).join("\n");
  const sources = { APT_SOURCE, APT_KEY: config.aptKey, SOURCES, CONTAINERD_PACKAGE };
  const packages = [
    ...new Set([...PACKAGES.split(" "), ...(parameters.NODE_PACKAGES?.split(" ") ?? [])]),
  ];
  // Only Kubernetes nodes get the parameter `KUBERNETES_VERSION`. Any other host is a dedicated host for etcd or a load balancer.
  if (KUBERNETES_VERSION === undefined) {
    const archives = entry.role === "etcd" ? releaseDownloads(spec, intermediate).archives : [];
    const urls = archives.map(({ source, mirror }) => mirror ?? source);
    return { packages, sources, images: [], archives: urls };
  }
  // `KUBEADM_IMAGES` lists which of kubeadm's images this host needs. Its names are separated by `|`, so it is a regular expression.
  const imagesOfRole = new RegExp(`/(${parameters["KUBEADM_IMAGES"] ?? ""}):`);
  const kubeadmImagesWithEtcd = expectedImages(version, cluster, { withEtcd: true });
  const images = [
    ...kubeadmImagesWithEtcd.filter((image) => imagesOfRole.test(image)),
    ...`${parameters["SANDBOX_IMAGE"] ?? ""}\n${parameters["IMAGES"] ?? ""}`
      .split("\n")
      .filter(Boolean),
  ];
  if (intermediate && parameters["HAS_ETCD"] === "yes")
    images.push(etcdImageOf(intermediate, version, cluster));
  // `KUBERNETES_VERSION` is the version of this node's kubelet. In a pool of workers, it may be older than the cluster's `version`.
  const kubernetesPackages = [
    `kubelet=${KUBERNETES_VERSION}`,
    `kubeadm=${version}`,
    `kubectl=${version}`,
  ];
  return { packages: [...packages, ...kubernetesPackages], sources, images, archives: [] };
}
