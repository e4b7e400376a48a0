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

/** One hop of a route: one run of `pulumi up`. */
export interface Hop {
  /** The settings of that run. */
  readonly spec: Spec;
  /** The release of etcd afterwards; `undefined` if it is not known. */
  readonly etcd: string | undefined;
  /** A late patch release of its old minor version, which etcd must run before it can get the new one; `undefined` if it needs none. */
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
    // `unknownMinor` is the minor version after the newest that kubeadm-ha knows. Unless the user has set etcd's image tag, only that
    // version's kubeadm can tell which release a stacked etcd gets.
    const isGuess =
      minor(version) === unknownMinor &&
      spec.etcd.topology === "stacked" &&
      valueAt(spec, tagSetting) === undefined;
    const etcd = isGuess ? undefined : wantedEtcdRelease(spec);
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
    const stop =
      previous === undefined
        ? ""
        : `; if the cluster needs such a setting until then, first run \`kubeadm-ha upgrade ${previous}\``;
    const lines = problems.map((problem) => `\n  ${problem}`).join("");
    return new Failure(
      `${file.fileName} does not fit Kubernetes ${version}; nothing was changed:${lines}`,
      `correct the file${stop}`,
    );
  };
  try {
    // `false` skips the checks of local files: etcd's checksums are checked later, for all hops at once. The secret `pki` is skipped too.
    const { spec } = resolveSettings({ ...file, values, unreadSecrets: ["pki"] }, false);
    // From 1.36 on, kubeadm renders arguments that etcd 3.5 does not have.
    const isTooOld = minor(version) >= 36 && wantedEtcdRelease(spec)?.startsWith("3.5.") === true;
    if (spec.etcd.topology !== "stacked" || !isTooOld) return spec;
    throw refusal([`${tagSetting}: kubeadm ${version} cannot start etcd 3.5; remove this setting`]);
  } catch (error) {
    if (!(error instanceof InvalidStackFile)) throw error;
    throw refusal(error.problems.map(({ path, message }) => `${path}: ${message}`));
  }
}

const tagSetting = "kubernetes.cluster.etcd.local.imageTag";

/** Warnings about a route: what does not follow the upgrade, and what may make a run fail. @param from the cluster's version. */
export function remarksOn(from: string, hops: readonly Hop[]): string[] {
  const specs = hops.map(({ spec }) => spec);
  const [first] = specs;
  if (first === undefined) return [];
  const tag = valueAt(first.kubernetes.cluster, "etcd.local.imageTag");
  // Tags with a "v" are those of etcd's own repositories, such as quay.io/coreos. These have none of kubeadm's tags, so a user who
  // removes the tag must remove the repository too.
  const repository = valueAt(first.kubernetes.cluster, "etcd.local.imageRepository");
  const hasOtherTags = String(tag).startsWith("v") && repository !== undefined;
  const versionWhere = (applies: (spec: Spec) => boolean): string | undefined =>
    specs.find(applies)?.kubernetes.version;
  // Each of the next three values is the first version on the route to which a warning applies, or else falsy.
  // From 1.35 on, the kubelet refuses cgroup v1 by default. Only the distribution's package "containerd" may still be containerd 1.
  const firstWithoutCgroupV1 = minor(from) < 35 && versionWhere((spec) => !startsOnCgroupV1(spec));
  const firstNeedingContainerd2 =
    lowestContainerdFor(from) === undefined &&
    first.containerd.package === "containerd" &&
    versionWhere(({ kubernetes }) => lowestContainerdFor(kubernetes.version) !== undefined);
  const firstWithUnknownImages = versionWhere(
    ({ kubernetes }) => !areImagesKnown(kubernetes.version),
  );
  return [
    ...heldPoolsOf(specs.at(-1) ?? first).map(
      ({ pool, kubeletVersion }) =>
        `the pool ${pool} keeps its kubelets at ${kubeletVersion} of its kubeletVersion; without that setting, they follow Kubernetes`,
    ),
    typeof tag === "string" &&
      `etcd keeps the tag ${tag} of ${tagSetting}; without that setting${hasOtherTags ? " and imageRepository" : ""}, etcd follows Kubernetes`,
    first.etcd.topology === "external" &&
      first.etcd.version !== undefined &&
      `etcd keeps ${first.etcd.version} of etcd.version; without that setting, etcd follows Kubernetes`,
    firstWithoutCgroupV1 &&
      `the run for ${firstWithoutCgroupV1} is refused if a node has cgroup v1`,
    firstNeedingContainerd2 &&
      `the run for ${firstNeedingContainerd2} is refused if a node has containerd 1 (kubeadm-ha/docs/configure/containerd.md)`,
    firstWithUnknownImages &&
      `kubeadm-ha does not know which images of etcd, CoreDNS and pause Kubernetes ${firstWithUnknownImages} has, so the hosts may need others than those that were checked`,
  ].filter((remark) => typeof remark === "string");
}
