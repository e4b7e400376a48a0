// Adds the arguments of a preset (`profile: hardened` or `failover: fast`) to a control plane component. The user's arguments win.
import { argumentsOf } from "../common/extraArgs";
import { asTree, valueAt, type Tree } from "../common/tree";
import { kubeadmApi } from "../constants/versions";
import type { Spec } from "../schema/spec";
import type { Component } from "./controls";

/** Arguments by their names, without dashes in front. */
export type Arguments = Readonly<Record<string, string>>;

/** The user's arguments of a component. Kubernetes reads an underscore in a name as a dash. */
export function usersArgumentsOf(
  { kubernetes }: Pick<Spec, "kubernetes">,
  component: Component,
): readonly (readonly [name: string, value: string])[] {
  return argumentsOf(valueAt(kubernetes.cluster, component)).map(([name, value]) => [
    String(name).replaceAll("_", "-"),
    String(value),
  ]);
}

/** Returns a component's section of `kubernetes.cluster`, with each added argument that the user has not set. */
export function withArguments(spec: Spec, component: Component, added: Arguments): Tree {
  const section = spec.kubernetes.cluster[component];
  const usersNames = usersArgumentsOf(spec, component).map(([name]) => name);
  const merged = [
    ...Object.entries(added).filter(([name]) => !usersNames.includes(name)),
    ...argumentsOf(section).map(([name, value]) => [String(name), value] as const),
  ];
  // kubeadm's API v1beta3 has `extraArgs` as a map, and later versions have it as a list.
  const extraArgs =
    kubeadmApi(spec.kubernetes.version) === "v1beta3"
      ? Object.fromEntries(merged)
      : merged.map(([name, value]) => ({ name, value }));
  return { ...asTree(section), extraArgs };
}
