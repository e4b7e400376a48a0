// Lists the images, packages and archives that the hosts of a cluster download, from its settings alone. `kubeadm-ha images` prints this
// list, `bundle` gathers it, and `upgrade` and `plan --live` check that the hosts can get it.
import { YAMLException } from "js-yaml";

import { podNetworkOf } from "../../../components/network/podNetwork";
import { metricsServerImage } from "../../../components/render/addons/metricsServer";
import {
  etcdReleases,
  kubernetesPackages,
  packagesOf,
} from "../../../components/render/hosts/packages";
import { allAddonsOf } from "../../../config/allAddons";
import type { RenderedCharts } from "../../../config/charts/renderCharts";
import { Failure } from "../../../config/common/failure";
import { loadYamlDocuments } from "../../../config/common/yaml";
import { localPathHelperImage } from "../../../config/constants/builtInAddons";
import {
  areImagesKnown,
  etcdImageOf,
  expectedImages,
  sandboxImageOf,
} from "../../../config/facts/kubeadmImages";
import { userPackagesOf } from "../../../config/facts/nodeNeeds";
import { heldPoolsOf } from "../../../config/facts/pools";
import { allPodsOf, staticPodImagesOf } from "../../../config/facts/staticPods";
import { etcdVersionOf, hostEntriesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { hookEvents, hooksOf, objectsOf, type Addon } from "../../../config/sources/addons";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import { imagesIn } from "./imagesIn";
import { firstMirrorOf, parseReference, prefixOf } from "./reference";

/** An image or an archive. */
export interface Download {
  /** Where it is published. */
  readonly source: string;
  /** Where hosts look for it; `null` if the stack has no mirror for its kind. */
  readonly mirror: string | null;
}

/** All that the hosts of a cluster download: what `kubeadm-ha images --json` prints. */
export interface Downloads {
  /** The version of this format. */
  readonly version: 1;
  readonly images: readonly Download[];
  /** The packages, without their dependencies. `version` is a Kubernetes version such as 1.35.2, or `null` if any version will do. */
  readonly packages: readonly { readonly name: string; readonly version: string | null }[];
  /** The release archives of an external etcd, for each processor architecture. */
  readonly archives: readonly Download[];
  /** Why the list may be incomplete. */
  readonly warnings: readonly string[];
}

/**
 * Lists everything that the hosts of a cluster with these settings download. It contacts no host.
 *
 * @param intermediate a late patch release of etcd's old minor version, which etcd needs before it can go to the next minor version.
 * @param charts the rendered charts of these settings, if they have any.
 */
export function downloadsOf(spec: Spec, intermediate?: string, charts?: RenderedCharts): Downloads {
  const { kubernetes, network } = spec;
  const versionDependent = releaseDownloads(spec, intermediate);
  // A Helm chart's images are read from its `shown` rendering, which has placeholders instead of the chart's secrets.
  const images = new Set([
    ...versionDependent.images.map(({ source }) => source),
    ...podNetworkOf(spec).images,
    ...(network.cni.plugin === "manifest" ? imagesOfManifest(network.cni.file) : []),
    ...(charts?.network ? imagesOfAddon(charts.network.shown) : []),
    ...staticPodImagesOf(allPodsOf(spec)),
    ...(spec.metricsServer ? [metricsServerImage] : []),
    ...allAddonsOf(spec, charts, "shown").flatMap(imagesOfAddon),
    ...(spec.localStorage?.enabled ? [localPathHelperImage] : []),
  ]);
  const rolePackages = hostEntriesOf(spec).flatMap(({ role }) =>
    packagesOf(role, spec).PACKAGES.split(" "),
  );
  const systemPackages = [
    ...new Set([...rolePackages, ...userPackagesOf(spec), spec.containerd.package]),
  ].sort();
  return {
    version: 1,
    images: [...images].map((source) => ({
      source,
      mirror: nameInMirror(source, spec),
    })),
    packages: [
      ...kubernetesPackages.map((name) => ({ name, version: kubernetes.version })),
      ...olderKubeletVersionsOf(spec).map((version) => ({ name: "kubelet", version })),
      ...systemPackages.map((name) => ({ name, version: null })),
    ],
    archives: versionDependent.archives,
    warnings: warningsOf(spec),
  };
}

/** The images and archives of {@link downloadsOf} that depend on the version of Kubernetes. */
export function releaseDownloads(
  spec: Spec,
  intermediate: string | undefined,
): Pick<Downloads, "images" | "archives"> {
  const { etcd, mirror } = spec;
  const { version, cluster } = spec.kubernetes;
  const intermediateEtcdReleases = intermediate === undefined ? [] : [intermediate];
  // An external etcd comes as an archive, and so needs no image.
  const needsEtcdImage = etcd.topology !== "external";
  const images = new Set([
    ...expectedImages(version, cluster, { withEtcd: needsEtcdImage }),
    // The version of the sandbox image, `pause`, follows a node's kubelet.
    ...olderKubeletVersionsOf(spec).map((kubelet) => sandboxImageOf(kubelet, cluster)),
    ...(etcd.topology === "stacked"
      ? intermediateEtcdReleases.map((release) => etcdImageOf(release, version, cluster))
      : []),
  ]);
  const externalEtcdReleases =
    etcd.topology === "external" ? [...intermediateEtcdReleases, etcdVersionOf(spec, etcd)] : [];
  return {
    images: [...images].map((source) => ({ source, mirror: nameInMirror(source, spec) })),
    archives: externalEtcdReleases.flatMap((release) => archivesOf(release, mirror.files)),
  };
}

/**
 * The versions of the worker pools that stay at an older kubelet (`kubeletVersion`). A new worker of such a pool downloads that version.
 */
function olderKubeletVersionsOf(spec: Spec): string[] {
  return [...new Set(heldPoolsOf(spec).map(({ kubeletVersion }) => kubeletVersion))];
}

/** The archives of one etcd release. @param filesMirror the URL in the setting `mirror.files`, if the stack has one. */
function archivesOf(version: string, filesMirror: string | undefined): readonly Download[] {
  return ["amd64", "arm64"].map((architecture) => {
    const name = `v${version}/etcd-v${version}-linux-${architecture}.tar.gz`;
    return {
      source: `${etcdReleases}/${name}`,
      mirror: filesMirror === undefined ? null : `${filesMirror}/etcd/${name}`,
    };
  });
}

/** An image's name in the first mirror of its registry. containerd asks a mirror for the image's path without the registry. */
function nameInMirror(image: string, spec: Spec): string | null {
  const { registry, path, tag, digest } = parseReference(image);
  const url = firstMirrorOf(registry, spec);
  const version = (tag === undefined ? "" : `:${tag}`) + (digest === undefined ? "" : `@${digest}`);
  return url === undefined ? null : `${prefixOf(url)}/${path}${version}`;
}

function imagesOfManifest(file: string): readonly string[] {
  try {
    // With `json: true`, js-yaml accepts a key that is there twice, as kubectl does.
    return imagesIn(loadYamlDocuments(readLocalFile(file) ?? "", { json: true }));
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    throw new Failure(`${file} (network.cni.file) is not valid YAML: ${error.reason}`);
  }
}

/** The images in an add-on's objects, including the objects of its chart's Helm hooks. */
function imagesOfAddon(addon: Addon): readonly string[] {
  const objects = [...objectsOf(addon), ...hookEvents.flatMap((event) => hooksOf(addon, event))];
  return imagesIn(objects.map(({ value }) => value));
}

/** The warning for a version of Kubernetes whose images this release of kubeadm-ha does not know. */
export function unknownReleaseWarning(version: string): string {
  return `kubeadm-ha does not know which images of etcd, CoreDNS and pause Kubernetes ${version} has; compare the list with what \`kubeadm config images list --kubernetes-version v${version}\` prints, with the kubeadm of that version`;
}

function warningsOf({
  kubernetes: { version },
  network: { cni },
  addons,
}: Spec): readonly string[] {
  const warnings = [];
  if (!areImagesKnown(version)) warnings.push(unknownReleaseWarning(version));
  if (cni.plugin === "none") warnings.push("add the images of your pod network");
  if (cni.plugin === "manifest" || cni.plugin === "chart") {
    const source = cni.plugin === "chart" ? "the pod network's chart" : cni.file;
    warnings.push(`if ${source} installs an operator, add the images of the pods that it creates`);
  }
  if (addons.length > 0) {
    warnings.push("if an add-on creates pods of its own, as an operator does, add their images");
  }
  return warnings;
}
