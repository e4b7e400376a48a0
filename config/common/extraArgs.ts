// Reads the `extraArgs` of a component in kubeadm's ClusterConfiguration, such as `apiServer`.

/** All values of a component's argument. */
export function argumentValues(component: unknown, argument: string): readonly unknown[] {
  return argumentsOf(component)
    .filter(([name]) => name === argument)
    .map(([, value]) => value);
}

/** Names and values of `extraArgs`, which is a map in v1beta3, and a list with `name` and `value` in v1beta4. */
export function argumentsOf(component: unknown): readonly (readonly [unknown, unknown])[] {
  const extraArgs = (component as { extraArgs?: unknown } | null | undefined)?.extraArgs ?? {};
  return Array.isArray(extraArgs)
    ? (extraArgs as ({ name?: unknown; value?: unknown } | null)[]).map((argument) => [
        argument?.name,
        argument?.value,
      ])
    : Object.entries(extraArgs);
}
