// `kubeadm-ha adopt` must write settings with which a control plane node keeps its static pods. This file finds those settings by comparing
// two pods: the `intent`, and the pod that kubeadm renders. A difference becomes an "extra" (`extraArgs`, `extraVolumes`, `extraEnvs`) if
// kubeadm has one for it, and otherwise part of a patch.
import { isDeepStrictEqual } from "node:util";

import { merge } from "../../../../components/text/merge";
import { argumentNameProblems } from "../../../../config/checks/rules/argumentNames";
import type { Tree } from "../../../../config/common/tree";
import type { KubeadmApi } from "../../../../config/constants/versions";
import { staticPods, type ownComponentKeys } from "../../../../config/facts/ownSettings";
import { kubernetes } from "../../../../config/schema/kubernetes";
import { editsBetween, patchOf, type Edit } from "./edits";
import { containerOf, hostMountsOf, treeAt, type Component, type StaticPod } from "./staticPod";

/** One flag, volume or variable in a component's `extraArgs`, `extraVolumes` or `extraEnvs`. */
export interface Extra {
  readonly component: Component;
  readonly list: (typeof ownComponentKeys)[number];
  readonly name: string;
  /** The entries of the list. Only a repeated flag has more than one. */
  readonly items: readonly Tree[];
}

/** One changed field in a component's patch: the field's `path` in the Pod, and its new `value`. */
export interface PodEdit extends Edit {
  readonly component: Component;
}

/** What a stack file's patch must leave alone (config/checks/rules/patches.ts). */
const unpatchable = ["apiVersion", "metadata.name", "metadata.namespace", "spec.hostNetwork"];

/**
 * Returns the differences between the intended and the default pod that kubeadm's extras can express.
 *
 * @param defaultPod the pod that kubeadm renders without any extras.
 */
export function extrasOf(
  intent: StaticPod,
  defaultPod: StaticPod,
  api: KubeadmApi,
): readonly Extra[] {
  const { component } = intent;
  const flags = [...intent.flags]
    .filter(([name, values]) => !isDeepStrictEqual(values, defaultPod.flags.get(name)))
    .map(([name, values]) => ({
      list: "extraArgs" as const,
      name,
      // v1beta3 has one value for each flag.
      items: (api === "v1beta3" ? values.slice(-1) : values).map((value) => ({ name, value })),
    }));
  // Only a new volume can be an extra. A change to one of kubeadm's own volumes needs a patch. etcd has no `extraVolumes` at all.
  const kubeadmVolumes = treeAt(defaultPod.pod, "spec.volumes");
  const volumes = hostMountsOf(intent)
    .filter(
      (mount) => component !== "etcd" && mount.fitsExtraVolumes && !(mount.name in kubeadmVolumes),
    )
    .map(({ name, hostPath, mountPath, readOnly, pathType }) => ({
      list: "extraVolumes" as const,
      name,
      items: [
        { name, hostPath, mountPath, ...(readOnly && { readOnly }), ...(pathType && { pathType }) },
      ],
    }));
  const env = treeAt(containerOf(intent), "env");
  // v1beta3 has no `extraEnvs`. With later versions kubeadm sorts the variables, which would break a reference such as $(EARLIER_VARIABLE).
  const envNeedsPatch = api === "v1beta3" || JSON.stringify(env).includes("$(");
  const variables = Object.entries(envNeedsPatch ? {} : env).map(([name, item]) => ({
    list: "extraEnvs" as const,
    name,
    items: [item as Tree],
  }));
  return [...flags, ...volumes, ...variables].map((extra) => ({ component, ...extra }));
}

/** Returns the differences that are left for a patch. `rendered` is the pod that kubeadm renders with the extras. */
export function podEditsOf(intent: StaticPod, rendered: StaticPod): readonly PodEdit[] {
  return differencesOf(intent, rendered)
    .filter(({ path }) => !unpatchable.includes(path.join(".")))
    .map((edit) => ({ component: intent.component, ...edit }));
}

/** Lists the fields in which the two pods differ. An empty text equals a missing field, because kubeadm drops or adds such fields. */
export function differencesOf(intent: StaticPod, rendered: StaticPod): readonly Edit[] {
  const renderedValueAt = (path: readonly string[]): unknown =>
    path.reduce<unknown>((value, key) => (value as Tree | undefined)?.[key], rendered.pod);
  const isMissing = (value: unknown): boolean => (value ?? "") === "";
  return editsBetween(rendered.pod, intent.pod).filter(
    ({ path, value }) => !(isMissing(value) && isMissing(renderedValueAt(path))),
  );
}

/** The items that all lists have. Each list belongs to one control plane node. */
export function commonItems<T>([first = [], ...others]: readonly (readonly T[])[]): readonly T[] {
  return first.filter((item) => others.every((list) => includesEqual(list, item)));
}

/**
 * Returns the edits that all nodes share. If the edits of a component's volumes differ between nodes, none of that component's edits is
 * shared. Otherwise a shared mount or container could need a volume that some node lacks.
 */
export function commonEditsOf(editsPerHost: readonly (readonly PodEdit[])[]): readonly PodEdit[] {
  const common = commonItems(editsPerHost);
  const unsharedVolumes = withoutCommon(common, editsPerHost.flat()).filter(
    ({ path }) => path[1] === "volumes",
  );
  return common.filter(
    ({ component }) => !unsharedVolumes.some((edit) => edit.component === component),
  );
}

/** The items that one node has in addition to the common ones. */
export function withoutCommon<T>(common: readonly T[], items: readonly T[]): readonly T[] {
  return items.filter((item) => !includesEqual(common, item));
}

function includesEqual<T>(list: readonly T[], item: T): boolean {
  return list.some((other) => isDeepStrictEqual(other, item));
}

/** Builds the part of the ClusterConfiguration that has these extras. `extraArgs` is written as a map, or as a list if a flag repeats. */
export function clusterConfigurationWithExtras(extras: readonly Extra[]): Tree {
  const listPathOf = ({ component, list }: Extra): string => `${staticPods[component]}.${list}`;
  const parts = [...new Set(extras.map(listPathOf))].map((path) => {
    const inList = extras.filter((extra) => listPathOf(extra) === path);
    const items = inList.flatMap((extra) => extra.items);
    const hasRepetition = items.length !== inList.length;
    const value =
      path.endsWith("extraArgs") && !hasRepetition
        ? Object.fromEntries(items.map(({ name, value }) => [String(name), value]))
        : items;
    // This nests the value: the path "apiServer.extraArgs" gives { apiServer: { extraArgs: value } }.
    return path.split(".").reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as Tree;
  });
  return parts.reduce(merge, {});
}

/** The setting `patches` with these edits. */
export function patchesOf(edits: readonly PodEdit[]): Tree {
  const components = [...new Set(edits.map(({ component }) => component))];
  return Object.fromEntries(
    components.map((name) => [
      name,
      patchOf(
        name,
        edits.filter(({ component }) => component === name),
      ),
    ]),
  );
}

/**
 * Returns the paths for the setting `allowUnknownKeys`: the flags and feature gates that our validation would refuse as unknown. They are
 * safe to allow, because the component already runs with them. Each extra is validated alone, as if it were a stack file's only setting.
 */
export function unknownKeysOf(extras: readonly Extra[], version: string): readonly string[] {
  const problems = extras.flatMap((extra) =>
    argumentNameProblems({
      kubernetes: kubernetes.parse({ version, cluster: clusterConfigurationWithExtras([extra]) }),
    }),
  );
  return [...new Set(problems.map(({ path }) => path))];
}

/** Returns a section without the keys whose values are empty objects or lists. */
export function withoutEmpty<T extends Readonly<Record<string, object>>>(
  section: T,
): Readonly<Record<string, T[keyof T]>> {
  const entries = Object.entries(section) as [string, T[keyof T]][];
  return Object.fromEntries(entries.filter(([, value]) => Object.keys(value).length > 0));
}
