// Picks the valid sections out of a stack file that may have mistakes. The validation rules (rules/all.ts) run on these sections, so one
// mistake does not hide the problems of the rest of the file.
import type { z } from "zod";

import { isTree } from "../common/tree";
import type { HostEntry, Role } from "../facts/topology";
import { controlPlane, host, worker } from "../schema/hosts";
import { specSchema, type HostSpec } from "../schema/spec";
import type { Settings } from "./rules/rule";

/**
 * This host takes the place of an invalid entry. Dropping the entry would mislead the rules that count hosts: three control plane nodes
 * with one typo would look like two, and the user would also be told that etcd needs an odd number of members.
 */
const placeholderHost = { name: "x", address: "192.0.2.1" };

/**
 * Where a stack file has lists of hosts. `setting` is the top-level key. The list is either that setting itself (`workers`), or is below
 * `key` in it (`etcd.hosts`). `entry` is the schema of one entry.
 */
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
 * Returns the sections of a stack file that pass the schema, and leaves the others out. A list of hosts with an invalid entry counts as
 * valid: a placeholder takes the entry's place.
 *
 * The result also has `hosts`, which is not a setting. It lists the valid entries of all roles, each with its path, such as `workers[0]`.
 * The placeholders are not in that list, so no rule reports their made-up name and address from there.
 */
export function validPartOf(input: unknown): Partial<Settings> {
  // The copy keeps the placeholders out of the caller's input.
  const values = isTree(input) ? { ...input } : {};
  const hosts: HostEntry[] = [];
  // The first pass does two things with each list: it collects the valid entries in `hosts`, and puts placeholders into `values`.
  for (const { role, setting, key, entry } of hostLists) {
    const section = values[setting];
    const list = hostListIn(section, setting, key);
    // Without a usable list, the section stays as it is, for the schema to judge.
    if (list === undefined) continue;
    const path = key === undefined ? setting : `${setting}.${key}`;
    const withPlaceholders: unknown[] = [];
    for (const [i, item] of list.entries()) {
      const parsed = entry.safeParse(item);
      if (parsed.success) hosts.push({ role, path: `${path}[${i}]`, host: parsed.data });
      withPlaceholders.push(parsed.success ? item : placeholderHost);
    }
    // A nested list goes back into a copy of its section, so that the caller's input is not changed.
    values[setting] =
      key === undefined ? withPlaceholders : { ...(section as object), [key]: withPlaceholders };
  }
  // The second pass parses each section alone, and keeps those that pass.
  const validSections = Object.entries(specSchema.shape).flatMap(([setting, schema]) => {
    const parsed = schema.safeParse(values[setting]);
    return parsed.success ? [[setting, parsed.data] as const] : [];
  });
  return { ...(Object.fromEntries(validSections) as Partial<Settings>), hosts };
}

/** Returns a section's list of hosts; `undefined` if it is missing, is no list, or is not allowed there. */
function hostListIn(
  section: unknown,
  setting: keyof Settings,
  key?: string,
): unknown[] | undefined {
  if (key === undefined) return Array.isArray(section) ? section : undefined;
  const list = isTree(section) ? section[key] : undefined;
  return Array.isArray(list) && !isUnknownKey(setting, key, section) ? list : undefined;
}

/**
 * Whether the schema refuses this key in the section `value`. For example, `loadBalancer` cannot have `hosts` with `kind: existing`. An
 * issue with an empty path is about the section's own keys, and not about those of an object in it.
 */
function isUnknownKey(setting: keyof Settings, key: string, value: unknown): boolean {
  const schema = (specSchema.shape as Record<string, z.ZodType>)[setting];
  const issues = schema?.safeParse(value).error?.issues ?? [];
  return issues.some(
    (issue) =>
      issue.code === "unrecognized_keys" && issue.path.length === 0 && issue.keys.includes(key),
  );
}
