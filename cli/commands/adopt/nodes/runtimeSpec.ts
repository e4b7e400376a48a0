// Lets an adopted cluster do without containerd's `base_runtime_spec` where that is possible. containerd does not start without the file
// that this setting names, and a new machine lacks that file.
import { isDeepStrictEqual } from "node:util";

import { jsonIn } from "../../../../config/common/json";
import { isTree, listAt, valueAt, without, type Tree } from "../../../../config/common/tree";
import { containerd } from "../../../../config/schema/kubernetes";
import { note } from "../findings";
import type { Containerd } from "./containerd";
import type { Inventory } from "./inventory";
import { leafPathOf } from "./leaves";

const specSettingPath = "containerd.runtimes.runc.base_runtime_spec";

/**
 * The fields that are left out when two specs are compared. `process.rlimits` has the limit of open files, so it may differ, and
 * {@link onlyLimitIn} checks it separately. The others differ between versions of containerd, or the kubelet sets them for each container.
 */
const uncompared = [
  "ociVersion",
  "process.rlimits",
  "linux.cgroupsPath",
  "linux.maskedPaths",
  "linux.readonlyPaths",
];

/**
 * Replaces a `base_runtime_spec` that only limits open files, as kubespray's does, by that limit.
 *
 * @returns the node's containerd, and the value for `containerd.openFiles` if the setting was replaced.
 */
export async function withoutRuntimeSpec(
  inventory: Inventory,
  found: Containerd,
): Promise<Containerd & { readonly openFiles?: number }> {
  const path = found.leaves.find((leaf) => leafPathOf(leaf) === specSettingPath)?.value;
  if (typeof path !== "string") return found;
  const customSpec = jsonIn((await inventory.host.readFiles([path])).get(path) ?? "");
  // The inventory's section "runtime-spec" is containerd's default spec, as `ctr oci spec` prints it.
  const openFiles = onlyLimitIn(customSpec, jsonIn(inventory.part("runtime-spec")));
  if (openFiles === undefined) return found;
  const replacementNote = note(
    `containerd.openFiles takes the place of containerd's base_runtime_spec ${path}, which only limits open files; keep that file until the takeover has ended`,
  );
  return {
    ...found,
    openFiles,
    leaves: found.leaves.filter((leaf) => leafPathOf(leaf) !== specSettingPath),
    remarks: [...found.remarks, replacementNote],
  };
}

/** The limit of open files, if that limit is the only difference between the node's spec and containerd's default spec. */
function onlyLimitIn(spec: unknown, defaultSpec: unknown): number | undefined {
  if (!isTree(spec) || !isTree(defaultSpec)) return undefined;
  const nodeFields = uncompared.reduce<Tree>(without, spec);
  const defaultFields = uncompared.reduce<Tree>(without, defaultSpec);
  const limits = listAt(spec, "process.rlimits");
  const hard = valueAt(limits[0], "hard");
  // The setting is one number, so the soft limit must equal the hard one. The schema then checks its range.
  const differsOnlyInLimit =
    isDeepStrictEqual(nodeFields, defaultFields) &&
    isDeepStrictEqual(limits, [{ type: "RLIMIT_NOFILE", hard, soft: hard }]);
  return differsOnlyInLimit ? containerd.safeParse({ openFiles: hard }).data?.openFiles : undefined;
}
