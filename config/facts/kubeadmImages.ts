// Predicts which images a release of kubeadm uses, without running kubeadm. It also pins etcd's image tag during a rollback.
// In all functions, `version` is a version of Kubernetes, and `cluster` is the user's part of kubeadm's ClusterConfiguration.
import { gte, lte, minor } from "semver";

import { valueAt, without, withValue, type Tree } from "../common/tree";
import { knownMinorOf } from "../constants/knownMinors";
import type { Spec } from "../schema/spec";

/** The image tags that are built into kubeadm, from the release `since` until the release of the next row. */
type Tags = readonly [since: string, etcd: string, coredns: string, pause: string];

/** Source: `cmd/kubeadm/app/constants`. It was read for each minor version's first and newest release, and around each change. */
const tagsByRelease: readonly [Tags, ...Tags[]] = [
  ["1.30.0", "3.5.12-0", "v1.11.1", "3.9"],
  ["1.30.5", "3.5.15-0", "v1.11.3", "3.9"],
  ["1.31.0", "3.5.15-0", "v1.11.1", "3.10"],
  ["1.31.1", "3.5.15-0", "v1.11.3", "3.10"],
  ["1.31.14", "3.5.24-0", "v1.11.3", "3.10"],
  ["1.32.0", "3.5.16-0", "v1.11.3", "3.10"],
  ["1.32.10", "3.5.24-0", "v1.11.3", "3.10"],
  ["1.33.0", "3.5.21-0", "v1.12.0", "3.10"],
  ["1.33.6", "3.5.24-0", "v1.12.0", "3.10"],
  ["1.34.0", "3.6.4-0", "v1.12.1", "3.10.1"],
  ["1.34.2", "3.6.5-0", "v1.12.1", "3.10.1"],
  ["1.35.0", "3.6.6-0", "v1.13.1", "3.10.1"],
  ["1.36.0", "3.6.8-0", "v1.14.2", "3.10.2"],
  ["1.37.0", "3.7.0-0", "v1.14.6", "3.10.2"],
  ["1.38.0", "3.7.3-0", "v1.15.0", "3.10.2"],
];

const upstream = "registry.k8s.io";
const etcdTagSetting = "etcd.local.imageTag";

/** Whether {@link kubeadmImages} is certain for a version. A later patch release may have another etcd, CoreDNS or pause image. */
export function areImagesKnown(version: string): boolean {
  const known = knownMinorOf(version);
  return known !== undefined && lte(version, known.compared);
}

/**
 * The images that a mirror must have. For a minor version that kubeadm-ha does not know, etcd, CoreDNS and pause are left out, because
 * their tags have most likely changed.
 */
export function expectedImages(
  version: string,
  cluster: Tree,
  { withEtcd }: { readonly withEtcd: boolean },
): readonly string[] {
  const images = kubeadmImages(version, cluster, { withEtcd });
  if (knownMinorOf(version) !== undefined) return images;
  const [, ...guessedTags] = tagsOf(version);
  return images.filter((image) => !guessedTags.some((tag) => image.endsWith(`:${tag}`)));
}

function tagsOf(version: string): Tags {
  return tagsByRelease.findLast(([since]) => gte(version, since)) ?? tagsByRelease[0];
}

/** The release of a stacked etcd; `undefined` if the user's tag is no version. */
export function stackedEtcdRelease(version: string, cluster: Tree): string | undefined {
  // An image such as `registry.k8s.io/etcd:3.6.8-0` gives 3.6.8.
  return /\/etcd:v?(\d+\.\d+\.\d+)/.exec(stackedEtcdImage(version, cluster))?.[1];
}

function stackedEtcdImage(version: string, cluster: Tree): string {
  return kubeadmImages(version, cluster, { withEtcd: true }).at(-1) ?? "";
}

/**
 * Returns the settings with etcd's image tag pinned during a rollback, in which Kubernetes goes back from the version `rollback.from`.
 * A stacked etcd does not go back: it keeps the release of that newer version, also on nodes that join.
 */
export function withEtcdPinned(spec: Spec): Spec {
  const { rollback, cluster } = spec.kubernetes;
  const hasUsersTag = Boolean(valueAt(cluster, etcdTagSetting));
  if (rollback === undefined || spec.etcd.topology !== "stacked" || hasUsersTag) return spec;
  // The tag is derived from `rollback.from`, and not read from Pulumi's state. So code that lacks the state gets the same tag as a run:
  // `kubeadm-ha images`, offline bundles, and a run after the state was rebuilt.
  const [, tag] = tagsOf(rollback.from);
  const pinnedCluster = withValue(cluster, etcdTagSetting.split("."), tag);
  return { ...spec, kubernetes: { ...spec.kubernetes, cluster: pinnedCluster } };
}

/** Returns the settings as they would be after an upgrade to `version`. From the minor version of `rollback.from` on, etcd is unpinned. */
export function withVersionUpgraded(spec: Spec, version: string): Spec {
  const kubernetes = { ...spec.kubernetes, version };
  const { rollback, cluster } = kubernetes;
  if (rollback === undefined || minor(version) < minor(rollback.from))
    return { ...spec, kubernetes };
  // The upgrade ends the rollback, so the pinned tag is removed. Any other tag is the user's, and stays.
  const [, pinnedTag] = tagsOf(rollback.from);
  const isPinned = valueAt(cluster, etcdTagSetting) === pinnedTag;
  const usersCluster = isPinned ? without(cluster, etcdTagSetting) : cluster;
  return { ...spec, kubernetes: { ...kubernetes, rollback: undefined, cluster: usersCluster } };
}

/** The pause image of a version, which is the last of kubeadm's images if etcd's is left out. */
export function sandboxImageOf(version: string, cluster: Tree): string {
  return kubeadmImages(version, cluster, { withEtcd: false }).at(-1) ?? "";
}

/**
 * Returns the image of another `release` of etcd, in the same repository as the cluster's etcd image. The tag follows that repository's
 * style: etcd's own repositories have tags like v3.6.8, and Kubernetes' repository has tags like 3.6.8-0.
 */
export function etcdImageOf(release: string, version: string, cluster: Tree): string {
  const image = stackedEtcdImage(version, cluster);
  const tag = image.includes("/etcd:v") ? `v${release}` : `${release}-0`;
  return image.replace(/\/etcd:[^/]*$/, `/etcd:${tag}`);
}

/**
 * The images that `kubeadm config images list` prints. Hosts ask their kubeadm; this function is for a machine without kubeadm.
 *
 * @param withEtcd whether the control plane nodes need etcd's image: for a member, or for its etcdctl. That image comes last.
 */
export function kubeadmImages(
  version: string,
  cluster: Tree,
  { withEtcd }: { readonly withEtcd: boolean },
): readonly string[] {
  const [, etcd, coredns, pause] = tagsOf(version);
  const settingOr = (path: string, otherwise: string): string => {
    const value = valueAt(cluster, path);
    return typeof value === "string" && value !== "" ? value : otherwise;
  };
  const isUsed = (addon: string): boolean => valueAt(cluster, `${addon}.disabled`) !== true;
  const registry = settingOr("imageRepository", upstream);
  const dnsRegistry = settingOr("dns.imageRepository", registry);
  // Only the upstream registry has CoreDNS one level deeper, as `coredns/coredns`.
  const dnsImage = `${dnsRegistry === upstream ? `${upstream}/coredns` : dnsRegistry}/coredns`;
  const etcdImage = `${settingOr("etcd.local.imageRepository", registry)}/etcd`;
  const components = ["apiserver", "controller-manager", "scheduler"];
  if (isUsed("proxy")) components.push("proxy");
  const images = components.map((name) => `${registry}/kube-${name}:v${version}`);
  if (isUsed("dns")) images.push(`${dnsImage}:${settingOr("dns.imageTag", coredns)}`);
  images.push(`${registry}/pause:${pause}`);
  if (withEtcd) images.push(`${etcdImage}:${settingOr(etcdTagSetting, etcd)}`);
  return images;
}
