// A part of `kubeadm-ha adopt`. containerd's setting `base_runtime_spec` names a file with the default OCI spec of all containers. A new
// machine lacks that file, and containerd would not start there. So the setting is kept out of the stack file where that is possible.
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
 * The fields that are left out when two specs are compared. {@link onlyLimitIn} checks `process.rlimits` separately, because it has the
 * limit of open files. The other fields differ between versions of containerd, or the kubelet sets them for each container.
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
 * @returns `found` unchanged, or else without `base_runtime_spec` and with the value for the stack file's `containerd.openFiles`.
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
  // `containerd.openFiles` is one number, so the soft limit must equal the hard limit. The stack file's schema then checks its range.
  const differsOnlyInLimit =
    isDeepStrictEqual(nodeFields, defaultFields) &&
    isDeepStrictEqual(limits, [{ type: "RLIMIT_NOFILE", hard, soft: hard }]);
  return differsOnlyInLimit ? containerd.safeParse({ openFiles: hard }).data?.openFiles : undefined;
}
