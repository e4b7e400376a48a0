// Finds the image settings (registry, and etcd's tag) with which kubeadm keeps the images that an adopted control plane runs now.
import { coerce } from "semver";

import type { Tree } from "../../../../config/common/tree";
import { kubeadmImages } from "../../../../config/facts/kubeadmImages";
import type { Report } from "../findings";
import { withPodChanges, type Intent } from "./intent";
import { containerOf, type StaticPod } from "./staticPod";

const upstreamRegistry = "registry.k8s.io";

interface Image {
  readonly repository: string;
  readonly name: string;
  readonly tag: string;
}

/** Splits a reference such as example.com/k8s/etcd:3.6.4-0 into the repository "example.com/k8s", the name "etcd" and the tag. */
function parseImage(reference: unknown): Image {
  const [, repository = "", name = "", tag = ""] =
    /^(?:([^@]*)\/)?([^/:@]*):?(.*)$/.exec(String(reference)) ?? [];
  return { repository, name, tag };
}

function imageOf(staticPod: StaticPod): Image {
  return parseImage(containerOf(staticPod)["image"]);
}

/** The tag of etcd's image that this version of kubeadm uses, according to our own table. etcd's image is last in the list. */
function predictedEtcdTag(version: string): string {
  return parseImage(kubeadmImages(version, {}, { withEtcd: true }).at(-1)).tag;
}

/** The repository that most of these pods use. One must be chosen, because kubeadm's setting applies to all control plane nodes. */
function commonRepository(pods: readonly StaticPod[]): string | undefined {
  const repositories = pods.flatMap((pod) => {
    const { repository, name } = imageOf(pod);
    // kubeadm names each image after its component, so an image with another name says nothing about the repository.
    return name === pod.component && repository !== "" ? [repository] : [];
  });
  const count = (repository: string): number =>
    repositories.filter((other) => other === repository).length;
  return repositories.toSorted((a, b) => count(b) - count(a))[0];
}

/**
 * Returns the image settings of kubeadm's ClusterConfiguration, with only the keys that differ from kubeadm's defaults.
 *
 * @param pods the running static pods of all control plane nodes.
 * @param kubeadmsEtcd the etcd pod that a host's kubeadm renders. It is only given if that kubeadm has the cluster's version.
 */
export function imageSettings(
  pods: readonly StaticPod[],
  version: string,
  kubeadmsEtcd: StaticPod | undefined,
  report: Report,
): Tree {
  const etcdPods = pods.filter(({ component }) => component === "etcd");
  const imageRepository =
    commonRepository(pods.filter((pod) => !etcdPods.includes(pod))) ?? upstreamRegistry;
  const etcdRepository = commonRepository(etcdPods) ?? imageRepository;
  const defaultTag = kubeadmsEtcd ? imageOf(kubeadmsEtcd).tag : predictedEtcdTag(version);
  // The newest tag wins, because an older etcd may not read what a later release has written.
  const [imageTag = defaultTag] = etcdPods
    .map((etcdPod) => imageOf(etcdPod).tag)
    .filter((tag) => /^v?\d+\.\d+\.\d+/.test(tag))
    .toSorted((a, b) => b.localeCompare(a, "en", { numeric: true }));
  if (imageTag !== defaultTag) {
    // etcd's own repositories, such as quay.io/coreos, have tags like v3.6.4. They lack kubeadm's tags, which look like 3.6.4-0.
    // So a user who removes the setting `imageTag` must remove etcd's `imageRepository` too.
    const lacksKubeadmTags = imageTag.startsWith("v") && etcdRepository !== imageRepository;
    report(
      "note",
      `etcd keeps the tag ${imageTag}, where kubeadm ${version} has ${defaultTag}; upgrades leave it until you remove kubernetes.cluster.etcd.local.imageTag${lacksKubeadmTags ? ", and imageRepository beside it" : ""}`,
    );
  }
  const local = {
    ...(etcdRepository !== imageRepository && { imageRepository: etcdRepository }),
    ...(imageTag !== defaultTag && { imageTag }),
  };
  return {
    ...(imageRepository !== upstreamRegistry && { imageRepository }),
    ...(Object.keys(local).length > 0 && { etcd: { local } }),
  };
}

/**
 * Gives the intended pod the image that kubeadm renders from the settings, and reports the change. A kubeadm patch could keep the running
 * image, but the patch would also keep that image through every upgrade.
 *
 * @param intent the pod that still has the running image.
 * @param rendered the pod that kubeadm renders from the new stack file's settings.
 */
export function withRenderedImage(intent: Intent, rendered: StaticPod, report: Report): Intent {
  const runningImage = String(containerOf(intent)["image"]);
  const renderedImage = String(containerOf(rendered)["image"]);
  if (runningImage === renderedImage) return intent;
  const { component } = intent;
  // A digest is cut off, because its digits would be taken for a version.
  const versionOf = (pod: StaticPod) => coerce(imageOf(pod).tag.replace(/(^|@)sha256:.*/, ""));
  const before = versionOf(intent);
  const after = versionOf(rendered);
  // Another version means a half-done upgrade. For etcd, only another minor version counts.
  const isOtherVersion =
    before &&
    after &&
    (component === "etcd" ? before.minor !== after.minor : before.version !== after.version);
  if (isOtherVersion) {
    const what = `${component} runs ${runningImage}, and the cluster's settings give ${renderedImage}`;
    report(
      "obstacle",
      what,
      "finish the upgrade, so that kubeadm's record and all control planes have one version: with that version of kubeadm, run `kubeadm upgrade apply vVERSION` on one control plane, and `kubeadm upgrade node` on the others",
    );
  } else {
    const fix = `make sure that the host can pull it; kubernetes.cluster.imageRepository names one registry for all`;
    report("loss", `${component} runs the image ${runningImage}, and gets ${renderedImage}`, fix);
  }
  return {
    ...withPodChanges(intent, { image: renderedImage }),
    reasons: [...intent.reasons, "it gets another image"],
  };
}
