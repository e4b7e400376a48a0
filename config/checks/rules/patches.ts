// Validation rules for the user's strategic merge patches of kubeadm's static pods (`kubernetes.patches`, and `patches` of one node).
import type { Problem } from "../../common/problem";
import { isTree, listAt, valueAt, type Tree } from "../../common/tree";
import { staticPods } from "../../facts/ownSettings";
import type { Settings } from "./rule";

/** A problem whose path is relative to one pod's patch: `.spec.containers`, or empty for the whole patch. */
type PatchProblem = readonly [path: string, message: string];

/** Checks the patches that all control plane nodes share. */
export function sharedPatchProblems({
  kubernetes,
  etcd,
}: Settings<"kubernetes" | "etcd">): Problem[] {
  return patchProblems("kubernetes", kubernetes.patches, etcd);
}

/**
 * Checks that each patch is for one of kubeadm's static pods, and changes nothing that other settings decide, such as the image.
 *
 * @param parent the path of the section that has the patches: `kubernetes`, or a node's entry.
 * @param patches the patches, by the name of their pod, such as `kube-apiserver`.
 * @param earlier the patches that are applied before these. For one node's patches, those are the shared patches.
 */
export function patchProblems(
  parent: string,
  patches: Tree | undefined,
  etcd: Settings["etcd"],
  earlier: Tree = {},
): Problem[] {
  const problemsOfPatch = (pod: string, patch: unknown): PatchProblem[] => {
    const [, component] = Object.entries(staticPods).find(([name]) => name === pod) ?? [];
    if (component === undefined)
      return [["", `unknown key; known keys: ${Object.keys(staticPods).join(", ")}`]];
    if (pod === "etcd" && etcd.topology !== "stacked")
      return [["", "is only for stacked etcd; remove it"]];
    if (!isTree(patch)) return [["", "must be a part of a Pod, with metadata or spec"]];
    const earlierContainers = listAt(earlier[pod], "spec.containers").map((container) =>
      valueAt(container, "name"),
    );
    const extraArgsPath = `${parent}.cluster.${component}.extraArgs`;
    return [
      ...podProblems(pod, patch),
      ...containerProblems(pod, patch, earlierContainers, extraArgsPath),
    ];
  };
  return Object.entries(patches ?? {}).flatMap(([pod, patch]) =>
    problemsOfPatch(pod, patch).map(([path, message]) => ({
      path: `${parent}.patches.${pod}${path}`,
      message,
    })),
  );
}

/** Checks a patch's top-level keys and the fixed values. Our scripts find a static pod by its name, and reach it at the host's address. */
function podProblems(pod: string, patch: Tree): PatchProblem[] {
  const fixedValues = {
    apiVersion: "v1",
    kind: "Pod",
    "metadata.name": pod,
    "metadata.namespace": "kube-system",
    "spec.hostNetwork": true,
  };
  const problems: PatchProblem[] = [];
  for (const [key, value] of Object.entries(patch)) {
    if (key === "metadata" || key === "spec") {
      if (!isTree(value)) problems.push([`.${key}`, "must be a map"]);
    } else if (!(key in fixedValues)) {
      problems.push([`.${key}`, "unknown key; a patch is a part of a Pod, with metadata or spec"]);
    }
  }
  for (const [path, fixedValue] of Object.entries(fixedValues)) {
    const value = valueAt(patch, path);
    if (value !== undefined && value !== fixedValue)
      problems.push([`.${path}`, `can only be ${fixedValue}; remove this setting`]);
  }
  return problems;
}

/**
 * Checks a patch's containers. A patched image would outlast an upgrade, and a patched command would replace all other arguments.
 *
 * @param earlierContainers the names of the containers in the earlier patch of this pod.
 * @param extraArgsPath the setting that the messages recommend for arguments.
 */
function containerProblems(
  pod: string,
  patch: Tree,
  earlierContainers: readonly unknown[],
  extraArgsPath: string,
): PatchProblem[] {
  const list = valueAt(patch, "spec.containers");
  if (list !== undefined && !Array.isArray(list)) return [[".spec.containers", "must be a list"]];
  const refused = {
    image: "would stay after an upgrade; set kubernetes.cluster.imageRepository instead",
    command: `would replace all arguments; set ${extraArgsPath} instead`,
    args: `set ${extraArgsPath} instead`,
  };
  return listAt(patch, "spec.containers").flatMap((container, i): PatchProblem[] => {
    const path = `.spec.containers[${i}]`;
    const name = valueAt(container, "name");
    if (!name) return [[`${path}.name`, `is missing; the component's container is ${pod}`]];
    // The component's own container has the pod's name.
    if (name === pod) {
      return Object.entries(refused)
        .filter(([key]) => valueAt(container, key) !== undefined)
        .map(([key, message]) => [`${path}.${key}`, message]);
    }
    // Any other container is a sidecar. It needs an image, unless an earlier patch has added it.
    if (earlierContainers.includes(name) || valueAt(container, "image")) return [];
    return [[`${path}.name`, `must be ${pod}, or the container needs an image of its own`]];
  });
}
