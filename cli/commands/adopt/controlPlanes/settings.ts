// The settings that turn kubeadm's plain manifests into the intended ones, and their places in the stack file.
import { isDeepStrictEqual } from "node:util";

import { merge } from "../../../../components/text/merge";
import { argumentNameProblems } from "../../../../config/checks/rules/argumentNames";
import type { Tree } from "../../../../config/common/tree";
import type { KubeadmApi } from "../../../../config/constants/versions";
import { staticPods, type ownComponentKeys } from "../../../../config/facts/ownSettings";
import { kubernetes } from "../../../../config/schema/kubernetes";
import { editsBetween, patchOf, type Edit } from "./edits";
import { containerOf, hostMountsOf, treeAt, type Component, type StaticPod } from "./staticPod";

/** The values of one name in one of a component's lists in the ClusterConfiguration. */
export interface Extra {
  readonly component: Component;
  readonly list: (typeof ownComponentKeys)[number];
  readonly name: string;
  /** Only a flag can have several. */
  readonly items: readonly Tree[];
}

/** One field of a component's patch. */
export interface PodEdit extends Edit {
  readonly component: Component;
}

/** What a stack file's patch must leave alone (config/checks/rules/patches.ts). */
const unpatchable = ["apiVersion", "metadata.name", "metadata.namespace", "spec.hostNetwork"];

/** What kubeadm's own settings can express of a static pod. */
export function extrasOf(intent: StaticPod, plain: StaticPod, api: KubeadmApi): readonly Extra[] {
  const { component } = intent;
  const flags = [...intent.flags]
    .filter(([name, values]) => !isDeepStrictEqual(values, plain.flags.get(name)))
    .map(([name, values]) => ({
      list: "extraArgs" as const,
      name,
      // v1beta3 has one value for each flag.
      items: (api === "v1beta3" ? values.slice(-1) : values).map((value) => ({ name, value })),
    }));
  // A change of one of kubeadm's own volumes is a patch. etcd has no `extraVolumes`.
  const volumes = hostMountsOf(intent)
    .filter(
      ({ name, isPlain }) =>
        component !== "etcd" && isPlain && !(name in treeAt(plain.pod, "spec.volumes")),
    )
    .map(({ name, hostPath, mountPath, readOnly, pathType }) => ({
      list: "extraVolumes" as const,
      name,
      items: [
        { name, hostPath, mountPath, ...(readOnly && { readOnly }), ...(pathType && { pathType }) },
      ],
    }));
  // kubeadm sorts `extraEnvs`, and a variable can only refer to an earlier one.
  const env = treeAt(containerOf(intent), "env");
  const variables = Object.entries(
    api === "v1beta3" || JSON.stringify(env).includes("$(") ? {} : env,
  ).map(([name, item]) => ({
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

/** The fields in which a rendered Pod is not the intended one. kubeadm leaves out an empty text, and adds one as a volume's type. */
export function differencesOf(intent: StaticPod, rendered: StaticPod): readonly Edit[] {
  const at = (path: readonly string[]): unknown =>
    path.reduce<unknown>((value, key) => (value as Tree | undefined)?.[key], rendered.pod);
  return editsBetween(rendered.pod, intent.pod).filter(
    ({ path, value }) => (value ?? "") !== "" || (at(path) ?? "") !== "",
  );
}

/** What all control planes have. */
export function commonOf<T>([first = [], ...others]: readonly (readonly T[])[]): readonly T[] {
  return first.filter((item) => others.every((list) => has(list, item)));
}

/** The patches that all control planes have. A mount or a container may need a volume, so a pod whose volumes differ shares nothing. */
export function commonEditsOf(editsPerHost: readonly (readonly PodEdit[])[]): readonly PodEdit[] {
  const common = commonOf(editsPerHost);
  const unsharedVolumes = beyond(common, editsPerHost.flat()).filter(
    ({ path }) => path[1] === "volumes",
  );
  return common.filter(
    ({ component }) => !unsharedVolumes.some((edit) => edit.component === component),
  );
}

/** What one control plane has in addition to the common things. */
export function beyond<T>(common: readonly T[], items: readonly T[]): readonly T[] {
  return items.filter((item) => !has(common, item));
}

function has<T>(list: readonly T[], item: T): boolean {
  return list.some((other) => isDeepStrictEqual(other, item));
}

/** The part of the ClusterConfiguration with these extras. Flags are a map, which is shorter, unless one is repeated. */
export function clusterOf(extras: readonly Extra[]): Tree {
  const listPathOf = ({ component, list }: Extra): string => `${staticPods[component]}.${list}`;
  const parts = [...new Set(extras.map(listPathOf))].map((path) => {
    const inList = extras.filter((extra) => listPathOf(extra) === path);
    const items = inList.flatMap((extra) => extra.items);
    const isMap = path.endsWith("extraArgs") && items.length === inList.length;
    const value = isMap
      ? Object.fromEntries(items.map(({ name, value }) => [String(name), value]))
      : items;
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

/** The paths for `allowUnknownKeys`: a component that runs with a flag or a feature gate knows it. */
export function unknownKeysOf(extras: readonly Extra[], version: string): readonly string[] {
  const paths = extras.flatMap((extra) =>
    argumentNameProblems({
      kubernetes: kubernetes.parse({ version, cluster: clusterOf([extra]) }),
    }),
  );
  return [...new Set(paths.map(({ path }) => path))];
}

/** A section without the keys that have nothing. */
export function filled<T extends Readonly<Record<string, object>>>(
  section: T,
): Readonly<Record<string, T[keyof T]>> {
  const entries = Object.entries(section) as [string, T[keyof T]][];
  return Object.fromEntries(entries.filter(([, value]) => Object.keys(value).length > 0));
}
