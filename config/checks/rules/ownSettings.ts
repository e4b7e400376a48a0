// Validation rules for "own settings": the keys in a node's entry or in a pool that override the shared settings, such as
// `workers[0].kubelet`. The rules for the shared settings run again on the merged result, and only their new problems are reported.
import { isDeepStrictEqual } from "node:util";

import { argumentsOf } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { isTree, type Tree } from "../../common/tree";
import {
  ownClusterPaths,
  ownComponentKeys,
  pathInEntry,
  specOfHost,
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
const nodeRules = [...componentRules, podAddressProblems, containerdProblems];
const controlPlaneRules = [...componentRules, anonymousAccessProblems, localEtcdProblems];

/** Checks each node's own settings by the rules for the shared settings. For workers in pools, see {@link poolSettingProblems}. */
export function ownSettingProblems(settings: SharedSettings & Settings<"hosts">): Problem[] {
  return settings.hosts.flatMap(({ path, host }) => {
    if (poolNameOf(host) !== undefined) return [];
    const entry: Entry = host;
    return [
      ...nodeProblems(settings, path, entry),
      ...(entry.cluster ? clusterProblems(settings, path, entry.cluster) : []),
      ...patchProblems(path, entry.patches, settings.etcd, settings.kubernetes.patches),
    ];
  });
}

/**
 * Checks each pool by the same rules. A worker in a pool is only blamed for what its own settings add to the pool's. `specOfHost(a, b)`
 * merges `b` into the settings `a`, and here builds the base on which a pool's or a worker's settings are checked.
 */
export function poolSettingProblems(
  settings: SharedSettings & Settings<"hosts" | "pools">,
): Problem[] {
  return [
    ...poolEntriesOf(settings).flatMap(({ path, pool }) =>
      // `heldKubeletProblems` reports the shared settings that the pool's older kubelet does not know.
      nodeProblems(specOfHost(settings, { kubeletVersion: pool.kubeletVersion }), path, pool),
    ),
    ...settings.hosts.flatMap(({ path, host }) => {
      if (poolNameOf(host) === undefined) return [];
      const entry: Entry = host;
      return nodeProblems(specOfHost(settings, poolOf(settings, host) ?? {}), path, entry);
    }),
  ];
}

/** Checks an entry's settings for the kubelet and containerd. Its `cluster` is left out, because {@link clusterProblems} checks that. */
function nodeProblems(shared: SharedSettings, path: string, entry: OwnSettings): Problem[] {
  if (!(entry.kubelet ?? entry.kubeletArguments ?? entry.containerdSettings)) return [];
  return addedProblems(nodeRules, shared, specOfHost(shared, { ...entry, cluster: {} }), path);
}

/**
 * Checks the `cluster` of a control plane node's entry. It replaces the shared `cluster` here instead of being merged into it, so that an
 * index in a message counts in the entry's own list.
 */
function clusterProblems(shared: SharedSettings, path: string, ownCluster: Tree): Problem[] {
  const foreign = foreignPaths(ownCluster, "").map(
    (foreignPath) => `${path}.cluster.${foreignPath}`,
  );
  const kubernetes = { ...shared.kubernetes, cluster: ownCluster };
  const setsEncryption = argumentsOf(readKubernetes(kubernetes).settings.cluster["apiServer"]).some(
    ([name]) => String(name).replaceAll("_", "-") === "encryption-provider-config",
  );
  const encryption = {
    path: `${path}.cluster.apiServer.extraArgs.encryption-provider-config`,
    message:
      "the other API servers could not read what this one writes; set it in kubernetes.cluster instead",
  };
  return [
    ...foreign.map((foreignPath) => ({
      path: foreignPath,
      message: `one control plane can only have ${ownComponentKeys.join(", ")} of ${Object.values(staticPods).join(", ")}; set anything else in kubernetes.cluster`,
    })),
    ...(setsEncryption ? [encryption] : []),
    // A key that is refused as a whole gets no further problems about its contents.
    ...addedProblems(controlPlaneRules, shared, { ...shared, kubernetes }, path).filter(
      (problem) => !foreign.some((foreignPath) => problem.path.startsWith(foreignPath)),
    ),
  ];
}

/** The paths in a control plane node's `cluster` that only `kubernetes.cluster` can have. */
function foreignPaths(tree: Tree, parent: string): string[] {
  return Object.entries(tree).flatMap(([key, value]) => {
    const path = parent + key;
    if (ownClusterPaths.includes(path)) return [];
    // A key on the way to an allowed path, such as `apiServer` for `apiServer.extraArgs`, is entered. Any other key is refused.
    if (!ownClusterPaths.some((ownPath) => ownPath.startsWith(`${path}.`))) return [path];
    return isTree(value) ? foreignPaths(value, `${path}.`) : [];
  });
}

/** The problems that the rules find only with a node's settings merged in. Their paths are translated into the node's entry. */
function addedProblems(
  rules: readonly ((settings: SharedSettings) => readonly Problem[])[],
  shared: SharedSettings,
  merged: SharedSettings,
  entryPath: string,
): Problem[] {
  const reported = rules.flatMap((find) => find(shared));
  return rules
    .flatMap((find) => find(merged))
    .filter((problem) => !reported.some((earlier) => isDeepStrictEqual(earlier, problem)))
    .map(({ path, message }) => ({
      path: pathInEntry(entryPath, path) ?? path,
      // A message may advise to "add its path" to `allowUnknownKeys`. That list takes the shared setting's path, so the message names it.
      message: message.replace("add its path", () => `add ${path}`),
    }));
}
