import * as pulumi from "@pulumi/pulumi";

/** The stack's name in all tests. */
export const stackName = "test";
/** The project's name, which is the prefix of the configuration's keys. */
export const projectName = "kubeadm-ha";

/**
 * Sets the stack's configuration as the engine passes it to a program: structured values as JSON, strings as they are.
 *
 * @param values by key, without the project's prefix; keys with the value undefined are left out.
 * @param secrets further keys, which are encrypted in the stack file.
 */
export function setConfig(
  values: Readonly<Record<string, unknown>>,
  secrets: Readonly<Record<string, string>> = {},
): void {
  const texts = Object.entries({ ...values, ...secrets })
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => [
      `${projectName}:${key}`,
      typeof value === "string" ? value : JSON.stringify(value),
    ]);
  const secretKeys = Object.keys(secrets).map((key) => `${projectName}:${key}`);
  pulumi.runtime.setAllConfig(Object.fromEntries(texts) as Record<string, string>, secretKeys);
}
