// Validation rules for the own settings of nodes and pools. The rules for the shared settings run again on the merged result, and only
// their new problems are reported.
import { isDeepStrictEqual } from "node:util";

import { argumentsOf } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { isTree, type Tree } from "../../common/tree";
import {
  ownClusterPaths,
  ownComponentKeys,
  pathInEntry,
  specWithOverrides,
  staticPods,
  type Entry,
} from "../../facts/ownSettings";
import { poolEntriesOf, poolNameOf, poolOf } from "../../facts/pools";
import { readKubernetes } from "../../schema/fragments/fragments";
import type { OwnSettings } from "../../schema/spec";
import { anonymousAccessProblems } from "./access";
import { argumentNameProblems } from "./argumentNames";
import { decidedSettingProblems } from "./decidedSettings";
import { containerdProblems, kubernetesFragmentProblems } from "./fragments";
import { localEtcdProblems } from "./kubernetes";
import { patchProblems } from "./patches";
import { podAddressProblems } from "./podNetwork";
import type { Settings } from "./rule";

type SharedSettings = Settings<"kubernetes" | "containerd" | "etcd" | "network">;

const componentRules = [decidedSettingProblems, kubernetesFragmentProblems, argumentNameProblems];
const kubeletAndContainerdRules = [...componentRules, podAddressProblems, containerdProblems];
const controlPlaneRules = [...componentRules, anonymousAccessProblems, localEtcdProblems];

/** Checks the own settings of each node that is in no pool. */
export function ownSettingProblems(settings: SharedSettings & Settings<"hosts">): Problem[] {
  return settings.hosts.flatMap(({ path, host }) => {
    if (poolNameOf(host) !== undefined) return [];
    const entry: Entry = host;
    return [
      ...kubeletAndContainerdProblems(settings, path, entry),
      ...(entry.cluster ? controlPlaneProblems(settings, path, entry.cluster) : []),
      ...patchProblems(path, entry.patches, settings.etcd, settings.kubernetes.patches),
    ];
  });
}

/** Checks each pool's settings on top of the shared settings, and the own settings of each worker in a pool on top of its pool's. */
export function poolSettingProblems(
  settings: SharedSettings & Settings<"hosts" | "pools">,
): Problem[] {
  const ofPools = poolEntriesOf(settings).flatMap(({ path, pool }) => {
    // kubeletVersions.ts reports the shared settings that do not suit the pool's kubelet version. The base gets that version too, so that
    // those problems do not count as new here.
    const base = specWithOverrides(settings, { kubeletVersion: pool.kubeletVersion });
    return kubeletAndContainerdProblems(base, path, pool);
  });
  const ofWorkers = settings.hosts.flatMap(({ path, host }) => {
    if (poolNameOf(host) === undefined) return [];
    const entry: Entry = host;
    const base = specWithOverrides(settings, poolOf(settings, host) ?? {});
    return kubeletAndContainerdProblems(base, path, entry);
  });
  return [...ofPools, ...ofWorkers];
}

function kubeletAndContainerdProblems(
  base: SharedSettings,
  entryPath: string,
  entry: OwnSettings,
): Problem[] {
  const hasSuchSettings = Boolean(
    entry.kubelet ?? entry.kubeletArguments ?? entry.containerdSettings,
  );
  if (!hasSuchSettings) return [];
  // `controlPlaneProblems` checks the key `cluster`, so it is left out here.
  const entryWithoutCluster = { ...entry, cluster: {} };
  return newProblems(
    kubeletAndContainerdRules,
    base,
    specWithOverrides(base, entryWithoutCluster),
    entryPath,
  );
}

/** Checks the key `cluster` of a control plane node's entry, which overrides parts of kubeadm's ClusterConfiguration. */
function controlPlaneProblems(
  shared: SharedSettings,
  entryPath: string,
  ownCluster: Tree,
): Problem[] {
  // The entry's `cluster` replaces the shared one here, and is not merged with it. After a merge, a problem's path, such as
  // `extraArgs[2]`, would have another index than in the entry.
  const withOwnCluster = { ...shared, kubernetes: { ...shared.kubernetes, cluster: ownCluster } };
  const refusedPaths = pathsNotAllowedPerNode(ownCluster, "").map(
    (path) => `${entryPath}.cluster.${path}`,
  );
  const problems = refusedPaths.map((path) => ({
    path,
    message: `one control plane can only have ${ownComponentKeys.join(", ")} of ${Object.values(staticPods).join(", ")}; set anything else in kubernetes.cluster`,
  }));
  if (setsEncryption(withOwnCluster)) {
    problems.push({
      path: `${entryPath}.cluster.apiServer.extraArgs.encryption-provider-config`,
      message:
        "the other API servers could not read what this one writes; set it in kubernetes.cluster instead",
    });
  }
  // A key that is refused as a whole gets no further messages about its contents.
  const isInRefusedKey = ({ path }: Problem): boolean =>
    refusedPaths.some((refusedPath) => path.startsWith(refusedPath));
  const ruleProblems = newProblems(controlPlaneRules, shared, withOwnCluster, entryPath);
  return [...problems, ...ruleProblems.filter((problem) => !isInRefusedKey(problem))];
}

function setsEncryption({ kubernetes }: SharedSettings): boolean {
  const { apiServer } = readKubernetes(kubernetes).settings.cluster;
  // Kubernetes' programs also accept underscores in the names of their flags.
  return argumentsOf(apiServer).some(
    ([name]) => String(name).replaceAll("_", "-") === "encryption-provider-config",
  );
}

/**
 * Lists the paths in a node's `cluster` that one node may not set.
 *
 * @param parent the path of `tree`, with a dot at its end; empty at the top.
 */
function pathsNotAllowedPerNode(tree: Tree, parent: string): string[] {
  return Object.entries(tree).flatMap(([key, value]) => {
    const path = parent + key;
    if (ownClusterPaths.includes(path)) return [];
    const leadsToAllowedPath = ownClusterPaths.some((allowed) => allowed.startsWith(`${path}.`));
    if (!leadsToAllowedPath) return [path];
    return isTree(value) ? pathsNotAllowedPerNode(value, `${path}.`) : [];
  });
}

/**
 * Returns the problems that the rules find in `overridden`, but not in `base`. Their paths then point into the entry:
 * `kubernetes.kubelet.maxPods` becomes `workers[0].kubelet.maxPods`.
 */
function newProblems(
  rules: readonly ((settings: SharedSettings) => readonly Problem[])[],
  base: SharedSettings,
  overridden: SharedSettings,
  entryPath: string,
): Problem[] {
  const baseProblems = rules.flatMap((check) => check(base));
  return rules
    .flatMap((check) => check(overridden))
    .filter((problem) => !baseProblems.some((known) => isDeepStrictEqual(known, problem)))
    .map(({ path: sharedPath, message }) => ({
      path: pathInEntry(entryPath, sharedPath) ?? sharedPath,
      // The message about an unknown key says "add its path" to `allowUnknownKeys`. That list takes the path in the shared settings, and
      // not the path in the entry, so the message now spells it out. A function keeps `replace` from interpreting a `$` in the path.
      message: message.replace("add its path", () => `add ${sharedPath}`),
    }));
}
