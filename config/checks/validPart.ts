import type { z } from "zod";

import { isTree } from "../common/tree";
import type { HostEntry, Role } from "../facts/topology";
import { controlPlane, host, worker } from "../schema/hosts";
import { specSchema, type HostSpec } from "../schema/spec";
import type { Settings } from "./rules/rule";

/** This host takes the place of an invalid entry, so that its list keeps its length. */
const placeholder = { name: "x", address: "192.0.2.1" };

/** The lists of hosts in a stack file. A list is either a setting itself, or that setting's key `hosts`. */
const hostLists: readonly {
  readonly role: Role;
  readonly setting: keyof Settings;
  readonly key?: "hosts";
  readonly entry: z.ZodType<HostSpec>;
}[] = [
  { role: "load-balancer", setting: "loadBalancer", key: "hosts", entry: host },
  { role: "load-balancer", setting: "formerLoadBalancer", key: "hosts", entry: host },
  { role: "etcd", setting: "etcd", key: "hosts", entry: host },
  { role: "control-plane", setting: "controlPlanes", entry: controlPlane },
  { role: "worker", setting: "workers", entry: worker },
];

/**
 * Returns the sections of a stack file that pass the schema, so that the rules can check them although other sections are invalid. A list
 * of hosts with an invalid entry counts as valid: a placeholder takes the entry's place.
 */
export function validPartOf(input: unknown): Partial<Settings> {
  const values = isTree(input) ? { ...input } : {};
  const hosts: HostEntry[] = [];
  for (const { role, setting, key, entry } of hostLists) {
    const section = values[setting];
    const list = key === undefined ? section : isTree(section) ? section[key] : undefined;
    if (!Array.isArray(list) || (key !== undefined && isUnknownKey(setting, key, section)))
      continue;
    const parsed = Array.from(list as unknown[], (item) => entry.safeParse(item));
    const path = key === undefined ? setting : `${setting}.${key}`;
    hosts.push(
      ...parsed.flatMap(({ data }, i) =>
        data ? [{ role, path: `${path}[${i}]`, host: data }] : [],
      ),
    );
    const withPlaceholders = Array.from(list as unknown[], (item, i) =>
      parsed[i]?.success ? item : placeholder,
    );
    values[setting] =
      key === undefined ? withPlaceholders : { ...(section as object), [key]: withPlaceholders };
  }
  const valid = Object.entries(specSchema.shape).flatMap(([setting, schema]) => {
    const parsed = schema.safeParse(values[setting]);
    return parsed.success ? [[setting, parsed.data] as const] : [];
  });
  return { ...(Object.fromEntries(valid) as Partial<Settings>), hosts };
}

/** Whether a setting does not have this key, such as `hosts` with an existing load balancer. */
function isUnknownKey(setting: keyof Settings, key: string, value: unknown): boolean {
  const schema = (specSchema.shape as Record<string, z.ZodType>)[setting];
  const issues = schema?.safeParse(value).error?.issues ?? [];
  return issues.some(
    (issue) =>
      issue.code === "unrecognized_keys" && issue.path.length === 0 && issue.keys.includes(key),
  );
}
