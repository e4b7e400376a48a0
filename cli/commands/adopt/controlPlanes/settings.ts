// Finds the settings that turn kubeadm's default manifests into the intended ones, which `kubeadm-ha adopt` wants the cluster to have.
// A difference becomes an "extra" (`extraArgs`, `extraVolumes`, `extraEnvs`) if kubeadm has one for it, and otherwise part of a patch.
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

/** One field of a component's patch. */
export interface PodEdit extends Edit {
  readonly component: Component;
}

/** What a stack file's patch must leave alone (config/checks/rules/patches.ts). */
const unpatchable = ["apiVersion", "metadata.name", "metadata.namespace", "spec.hostNetwork"];

/** The differences between the intended and the default pod that kubeadm's extras can express. */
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
  // A change to one of kubeadm's volumes needs a patch, and so do etcd's volumes, because etcd has no `extraVolumes`.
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
  // kubeadm's API v1beta3 has no `extraEnvs`. Later versions sort them, which would break a reference such as $(EARLIER_VARIABLE).
  const envNeedsPatch = api === "v1beta3" || JSON.stringify(env).includes("$(");
  const variables = Object.entries(envNeedsPatch ? {} : env).map(([name, item]) => ({
    list: "extraEnvs" as const,
    name,
    items: [item as Tree],
  }));
  return [...flags, ...volumes, ...variables].map((extra) => ({ component, ...extra }));
}

/** What is left for a patch, after kubeadm has rendered a static pod with its extras. */
export function podEditsOf(intent: StaticPod, rendered: StaticPod): readonly PodEdit[] {
  return differencesOf(intent, rendered)
    .filter(({ path }) => !unpatchable.includes(path.join(".")))
    .map((edit) => ({ component: intent.component, ...edit }));
}

/** The fields in which a rendered Pod differs from the intended one. "" counts as missing, because kubeadm drops it or adds it. */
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

/** The edits that all nodes share. A mount or a container may need a volume, so a pod whose volumes differ between nodes shares no edit. */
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

/** The part of the ClusterConfiguration with these extras. Flags are a map, which is shorter, unless one is repeated. */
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

/** The paths for `allowUnknownKeys`. Our lists may lack a flag or a feature gate, but a component that runs with it obviously knows it. */
export function unknownKeysOf(extras: readonly Extra[], version: string): readonly string[] {
  const paths = extras.flatMap((extra) =>
    argumentNameProblems({
      kubernetes: kubernetes.parse({ version, cluster: clusterConfigurationWithExtras([extra]) }),
    }),
  );
  return [...new Set(paths.map(({ path }) => path))];
}

/** Returns a section without the keys whose values are empty objects or lists. */
export function withoutEmpty<T extends Readonly<Record<string, object>>>(
  section: T,
): Readonly<Record<string, T[keyof T]>> {
  const entries = Object.entries(section) as [string, T[keyof T]][];
  return Object.fromEntries(entries.filter(([, value]) => Object.keys(value).length > 0));
}
