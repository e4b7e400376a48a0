// Works out the hops of `kubeadm-ha upgrade`. Kubernetes cannot skip a minor version, so the route from 1.34 to 1.36 has two hops, each
// one run of `pulumi up`. For each hop, this file validates the stack file with that version, and finds the release of etcd.
import { minor } from "semver";

import { startsOnCgroupV1 } from "../../../components/render/hosts/requirements";
import { pendingIntermediate, wantedEtcdRelease } from "../../../components/state/intermediateEtcd";
import type { StackState } from "../../../components/state/state";
import { Failure } from "../../../config/common/failure";
import { isTree, valueAt } from "../../../config/common/tree";
import { unknownMinor } from "../../../config/constants/versions";
import { lowestContainerdFor } from "../../../config/facts/containerd";
import { intermediateBetween } from "../../../config/facts/etcdReleases";
import { areImagesKnown } from "../../../config/facts/kubeadmImages";
import { heldPoolsOf } from "../../../config/facts/pools";
import type { Spec } from "../../../config/schema/spec";
import { InvalidStackFile, resolveSettings } from "../../../config/settings/stackSettings";
import type { StackFile } from "../../../config/sources/stackFile";

const tagSetting = "kubernetes.cluster.etcd.local.imageTag";

/** One hop of a route: one run of `pulumi up`. */
export interface Hop {
  /** The settings of that run. */
  readonly spec: Spec;
  /** The release of etcd afterwards; `undefined` if it is not known. */
  readonly etcd: string | undefined;
  /** The patch release that etcd must run first, before it can go to its next minor version; `undefined` if none is needed. */
  readonly intermediate: string | undefined;
}

/**
 * Returns a hop for each of these versions of Kubernetes.
 *
 * @throws Failure if the stack file is not valid with one of the versions.
 */
export function hopsOf(file: StackFile, state: StackState, versions: readonly string[]): Hop[] {
  const hops: Hop[] = [];
  for (const version of versions) {
    const previous = hops.at(-1);
    const spec = specWith(file, version, previous?.spec.kubernetes.version);
    // In an unknown minor version, only kubeadm knows a stacked etcd's release, unless the user has set the image's tag.
    const isEtcdUnknown =
      minor(version) === unknownMinor &&
      spec.etcd.topology === "stacked" &&
      valueAt(spec, tagSetting) === undefined;
    const etcd = isEtcdUnknown ? undefined : wantedEtcdRelease(spec);
    // The first hop starts from the etcd that the state records, and each later hop from the etcd of the hop before it.
    const intermediate =
      previous === undefined
        ? pendingIntermediate(state, spec)
        : previous.etcd && etcd && intermediateBetween(previous.etcd, etcd);
    hops.push({ spec, etcd, intermediate });
  }
  return hops;
}

/** Validates the stack file as if it had this version. @param previous the version of the hop before, for the advice in an error. */
function specWith(file: StackFile, version: string, previous: string | undefined): Spec {
  const given = file.values["kubernetes"];
  const values = { ...file.values, kubernetes: { ...(isTree(given) && given), version } };
  const refusal = (problems: readonly string[]): Failure => {
    const stopEarlierAdvice =
      previous === undefined
        ? ""
        : `; if the cluster needs such a setting until then, first run \`kubeadm-ha upgrade ${previous}\``;
    const lines = problems.map((problem) => `\n  ${problem}`).join("");
    return new Failure(
      `${file.fileName} does not fit Kubernetes ${version}; nothing was changed:${lines}`,
      `correct the file${stopEarlierAdvice}`,
    );
  };
  let spec: Spec;
  try {
    // The local files are not checked, because etcd's checksums are checked later, for all hops at once.
    spec = resolveSettings(
      { ...file, values, unreadSecrets: ["pki"] },
      { checksLocalFiles: false },
    ).spec;
  } catch (error) {
    if (!(error instanceof InvalidStackFile)) throw error;
    throw refusal(error.problems.map(({ path, message }) => `${path}: ${message}`));
  }
  // From 1.36 on, kubeadm renders arguments that etcd 3.5 does not have.
  const isEtcdTooOld = minor(version) >= 36 && wantedEtcdRelease(spec)?.startsWith("3.5.");
  if (isEtcdTooOld && spec.etcd.topology === "stacked")
    throw refusal([`${tagSetting}: kubeadm ${version} cannot start etcd 3.5; remove this setting`]);
  return spec;
}

/** Returns warnings about a route: which parts keep their old version, and what may make a run fail. @param from the cluster's version. */
export function remarksOn(from: string, hops: readonly Hop[]): string[] {
  const specs = hops.map(({ spec }) => spec);
  const last = specs.at(-1);
  return last === undefined ? [] : [...pinnedVersionRemarks(last), ...riskRemarks(from, specs)];
}

/** Names the settings that keep a pool's kubelets, or etcd, at a fixed version while Kubernetes is upgraded. */
function pinnedVersionRemarks(spec: Spec): string[] {
  const remarks = heldPoolsOf(spec).map(
    ({ pool, kubeletVersion }) =>
      `the pool ${pool} keeps its kubelets at ${kubeletVersion} of its kubeletVersion; without that setting, they follow Kubernetes`,
  );
  const tag = valueAt(spec.kubernetes.cluster, "etcd.local.imageTag");
  if (typeof tag === "string") {
    const repository = valueAt(spec.kubernetes.cluster, "etcd.local.imageRepository");
    // A tag with a "v" belongs to one of etcd's own repositories, such as quay.io/coreos, which lack kubeadm's tags.
    const repositoryMustGoToo = tag.startsWith("v") && repository !== undefined;
    remarks.push(
      `etcd keeps the tag ${tag} of ${tagSetting}; without that setting${repositoryMustGoToo ? " and imageRepository" : ""}, etcd follows Kubernetes`,
    );
  }
  if (spec.etcd.topology === "external" && spec.etcd.version !== undefined)
    remarks.push(
      `etcd keeps ${spec.etcd.version} of etcd.version; without that setting, etcd follows Kubernetes`,
    );
  return remarks;
}

/** Names the risks that depend on the hosts or the images. Each risk is reported once, for the first hop that has it. */
function riskRemarks(from: string, specs: readonly Spec[]): string[] {
  const remarks: string[] = [];
  const remarkOnFirst = (
    applies: (spec: Spec) => boolean,
    text: (version: string) => string,
  ): void => {
    const spec = specs.find(applies);
    if (spec !== undefined) remarks.push(text(spec.kubernetes.version));
  };
  // From 1.35 on, the kubelet refuses cgroup v1, unless the settings allow it. A cluster that has 1.35 already has passed that point.
  if (minor(from) < 35) {
    remarkOnFirst(
      (spec) => !startsOnCgroupV1(spec),
      (version) => `the run for ${version} is refused if a node has cgroup v1`,
    );
  }
  const needsContainerd2 = (version: string): boolean => lowestContainerdFor(version) !== undefined;
  // Only the distribution's package "containerd" may still be containerd 1.
  if (!needsContainerd2(from) && specs[0]?.containerd.package === "containerd") {
    remarkOnFirst(
      ({ kubernetes }) => needsContainerd2(kubernetes.version),
      (version) =>
        `the run for ${version} is refused if a node has containerd 1 (kubeadm-ha/docs/configure/containerd.md)`,
    );
  }
  remarkOnFirst(
    ({ kubernetes }) => !areImagesKnown(kubernetes.version),
    (version) =>
      `kubeadm-ha does not know which images of etcd, CoreDNS and pause Kubernetes ${version} has, so the hosts may need others than those that were checked`,
  );
  return remarks;
}
